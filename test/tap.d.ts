// For editors: tap compares an error with any pattern, but its types allow only those with a name, message, or code.
import 'tap'

declare module 'tap' {
  interface Test {
    rejects(action: unknown, expected?: unknown, message?: string): Promise<boolean | Error>
    throws(action: () => unknown, expected?: unknown, message?: string): boolean | Error
  }
}
