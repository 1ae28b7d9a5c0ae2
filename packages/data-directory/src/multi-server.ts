import { join } from 'node:path'
import { pathExists } from './files.ts'
import { localFilePath, localFiles } from './local-files.ts'

/** Whether a data directory belongs to a cluster node, or to a server with PostgreSQL. The shop needn't be running. */
export function isMultiServerDirectory(dataDirectory: string): boolean {
  const firstLogCache = join(dataDirectory, localFiles.logCache.path.replace('*', '1'))
  return pathExists(localFilePath(dataDirectory, 'node')) || pathExists(firstLogCache)
}
