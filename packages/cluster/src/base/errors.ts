export type ClusterErrorReason =
  | 'ALREADY_RUNNING'
  | 'PORT_IN_USE'
  | 'DATA_NOT_WRITABLE'
  | 'PRODUCTS_UNREADABLE'
  | 'TOKEN_UNUSABLE'
  // The orders are in files but the shop was started with a database, or vice versa.
  | 'OTHER_STORAGE'
  // `--machines` conflicts with the other settings, the data directory, or this server.
  | 'WRONG_MACHINES'
  // The processes started, but the shop wasn't ready in time, so they were stopped again.
  | 'NOT_READY'
  | 'NOT_RUNNING'
  // The running supervisor is from a release that doesn't support this command.
  | 'OLDER_RELEASE'
  | 'UNKNOWN_PROCESS'
  // The process is in the wrong state for the command. For example, only a paused process can be resumed.
  | 'WRONG_STATE'
  | 'NO_LEADER'

/** An error response from the supervisor. `ROUTE_NOT_FOUND`: its release is too old. `INTERNAL`: a bug. */
export type ControlError = {
  code: number
  reason: ClusterErrorReason | 'ROUTE_NOT_FOUND' | 'INTERNAL'
  message: string
}

/** A shop couldn't start or couldn't run a command. The message is meant for the terminal. */
export class ClusterError extends Error {
  override readonly name = 'ClusterError'
  readonly reason: ClusterErrorReason

  constructor(reason: ClusterErrorReason, message: string) {
    super(message)
    this.reason = reason
  }
}

export function throwNodeConfigError(message: string): never {
  throw new ClusterError('WRONG_MACHINES', message)
}

export function throwUnknownProcess(name: string, names: readonly string[]): never {
  const choices = ['leader', ...names].join(', ')
  throw new ClusterError('UNKNOWN_PROCESS', `no process is named ${JSON.stringify(name)}: choose one of ${choices}`)
}
