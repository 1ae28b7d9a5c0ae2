import type { SharedState } from '../records/shared-state.ts'
import type { AccessControl } from './access-control.ts'

export interface AccessSyncDeps {
  readonly shared: SharedState
  readonly access: AccessControl
  readonly dataDirectory: string
  readonly warn: (message: string) => void
}

/** Keeps this server's tokens, sessions and order access in step with the records. */
export class AccessSync {
  readonly deps: AccessSyncDeps

  constructor(deps: AccessSyncDeps) {
    this.deps = deps
  }

  /** Applies the records once. The frontend counts as loaded only after this. */
  async load(): Promise<void> {}

  async run(_signal: AbortSignal): Promise<void> {}
}
