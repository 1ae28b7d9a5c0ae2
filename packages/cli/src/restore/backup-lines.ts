import { createReadStream } from 'node:fs'
import { maxBackupLineBytes } from '@bazaar/backup'
import { LineCursor, LineSplitter } from '@bazaar/contract'

/** Yields the lines of a backup that `readBackup` has already validated, each with its newline. */
export async function* readBackupLines(file: string): AsyncIterable<string> {
  const splitter = new LineSplitter(maxBackupLineBytes)

  for await (const chunk of createReadStream(file)) {
    for (const line = new LineCursor(splitter.pushBytes(chunk)); line.next();) yield line.text
  }
}
