import { Impairment, type LeaderDuty } from '../log/leader-duty.ts'

/** The leader's server needs the shop's secrets for emails, refunds, and webhooks. Its frontend checks them. */
export class SecretsDuty implements LeaderDuty {
  readonly impairment = Impairment.noSecrets
  failure: string | null = null
  #isWorking = false

  isWorking(): boolean {
    return this.#isWorking
  }

  /** Takes the frontend's response to `GET /secrets`. It has no `isLocked` if the frontend couldn't find out. */
  observe({ isLocked }: { readonly isLocked?: boolean }): void {
    // New secrets can unlock all servers at once, so the leader gets one more round to notice that too.
    this.#isWorking = isLocked === false && this.failure === null
    if (isLocked === undefined) return

    this.failure = isLocked ? "this server's ADMIN_TOKEN doesn't unlock the shop's secrets" : null
  }
}
