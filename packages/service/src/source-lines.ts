import { readFileSync, statSync } from 'node:fs'
import { SourceMap } from 'node:module'

/**
 * Rewrites the stack trace of a fatal error to point to the source instead of the bundle. The source map is read only
 * now, because `--enable-source-maps` would keep it in memory for as long as the process runs.
 */
export function withSourceLines<T>(error: T): T {
  if (!(error instanceof Error) || error.stack === undefined) return error

  const sourceMap = readSourceMap()
  if (sourceMap === null) return error

  error.stack = error.stack.replaceAll(/(file:\S+):(\d+):(\d+)/g, (position, url, line, column) => {
    const origin = sourceMap.findOrigin(Number(line), Number(column))
    if (url !== import.meta.url || !('fileName' in origin)) return position

    const pathInProject = origin.fileName.replace(/^(\.\.\/)+/, '')
    return `${pathInProject}:${origin.lineNumber}:${origin.columnNumber}`
  })
  return error
}

function readSourceMap(): SourceMap | null {
  const path = `${import.meta.filename}.map`
  try {
    const isFromLaterBuild = statSync(path).mtimeMs > performance.timeOrigin
    return isFromLaterBuild ? null : new SourceMap(JSON.parse(readFileSync(path, 'utf8')))
  } catch {
    // Not every build has a map, and a problem with it must not hide the error that is being reported.
    return null
  }
}
