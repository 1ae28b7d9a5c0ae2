/** A backup is damaged, incomplete or too new, or can't be restored in the way that was requested. */
export class UnusableBackupError extends Error {
  override readonly name = 'UnusableBackupError'
}
