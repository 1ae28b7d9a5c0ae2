import { readJsonFile, writeFileAtomic } from './files.ts'
import { localFilePath } from './local-files.ts'

/** A location that no shop has. A shop with this saved location stays paused until its owner confirms it. */
export const unconfirmedLocation = 'unconfirmed'

function locationFilePath(dataDirectory: string): string {
  return localFilePath(dataDirectory, 'location')
}

/**
 * Where this shop last ran as the real one. The file counts only until the shop has a `location` record. A damaged
 * file confirms no location.
 */
export function readSavedLocation(dataDirectory: string): Promise<string | null> {
  return readJsonFile<string | null>(locationFilePath(dataDirectory), null).catch(error => {
    if (error.isDamaged) return unconfirmedLocation
    throw error
  })
}

export function saveLocation(dataDirectory: string, location: string): Promise<void> {
  return writeFileAtomic(locationFilePath(dataDirectory), `${JSON.stringify(location)}\n`)
}
