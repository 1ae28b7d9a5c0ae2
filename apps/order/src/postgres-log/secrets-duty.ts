import { Impairment, type LeaderDuty } from '../log/leader-duty.ts'

/**
 * Tracks whether this server can unlock the shop's secrets, as its frontend reports. The leader's server needs them to
 * send emails, refunds, and webhooks.
 */
export class SecretsDuty implements LeaderDuty {
  readonly impairment = Impairment.noSecrets
  failure: string | null = null
  #isWorking = false

  isWorking(): boolean {
    return this.#isWorking
  }

  /** Records the frontend's response to `GET /secrets`. `isLocked` is absent if the frontend couldn't find out. */
  observe({ isLocked }: { readonly isLocked?: boolean }): void {
    // When the owner enters new secrets, all servers may recover at once. After a failure, this duty counts as working
    // only from the second good response, so that the leader can notice its own recovery before it's replaced.
    this.#isWorking = isLocked === false && this.failure === null
    if (isLocked === undefined) return

    this.failure = isLocked ? "this server's ADMIN_TOKEN doesn't unlock the shop's secrets" : null
  }
}
