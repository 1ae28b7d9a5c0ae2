export type ClusterErrorReason =
  | 'ALREADY_RUNNING'
  | 'PORT_IN_USE'
  | 'DATA_NOT_WRITABLE'
  | 'PRODUCTS_UNREADABLE'
  | 'TOKEN_UNUSABLE'
  // The orders are in files, but the shop was started with a database; or the other way round.
  | 'OTHER_STORAGE'
  // `--machines` does not fit the other settings, the data folder or this machine.
  | 'WRONG_MACHINES'
  // The processes started, but the shop did not open in time. All processes were stopped again.
  | 'NOT_READY'
  | 'NOT_RUNNING'
  // The running supervisor comes from a release that does not know this command.
  | 'OLDER_RELEASE'
  | 'UNKNOWN_PROCESS'
  // The command does not fit the state of the process. For example, only a paused process can be resumed.
  | 'WRONG_STATE'
  | 'NO_LEADER'

/** An error response of the supervisor. `ROUTE_NOT_FOUND`: its release is too old for the request. `INTERNAL`: a bug. */
export type ControlError = {
  code: number
  reason: ClusterErrorReason | 'ROUTE_NOT_FOUND' | 'INTERNAL'
  message: string
}

/** A shop could not be started, or did not carry out a command. The message is for the person at the terminal. */
export class ClusterError extends Error {
  override readonly name = 'ClusterError'
  readonly reason: ClusterErrorReason

  constructor(reason: ClusterErrorReason, message: string) {
    super(message)
    this.reason = reason
  }
}

export function throwNodeConfigError(why: string): never {
  throw new ClusterError('WRONG_MACHINES', why)
}

export function throwUnknownProcess(name: string, names: readonly string[]): never {
  const known = ['leader', ...names].join(', ')
  throw new ClusterError('UNKNOWN_PROCESS', `no process is called ${JSON.stringify(name)}: it is one of ${known}`)
}
