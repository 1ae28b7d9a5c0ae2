import { type FSWatcher, statSync, watch } from 'node:fs'
import { basename, dirname } from 'node:path'
import { getAlignedDelayMs } from './background-task.ts'

/** The pause between an event and the look at the files, because one update causes several events. */
const debounceMs = 20

/** How often the files are checked without an event. Network drives and the targets of symbolic links send none. */
const recheckIntervalMs = 1000

interface FileWatch {
  /** Makes the next check call `onChange` even without a change. Call this when the files couldn't be read. */
  retry(): void
}

/**
 * Calls `onChange` after any of the files is created, changed or deleted, until `signal` aborts. The files must share
 * a directory. The watch doesn't keep the process running.
 */
export function watchFiles(paths: readonly string[], onChange: () => void, signal?: AbortSignal): FileWatch {
  if (signal?.aborted) return { retry() {} }

  let version: string | null = getFilesVersion(paths)
  let isDebouncing = false
  let timer = setTimeout(check, getAlignedDelayMs(performance.now(), recheckIntervalMs)).unref()

  function check(): void {
    const previousVersion = version
    version = getFilesVersion(paths)
    isDebouncing = false
    timer = setTimeout(check, getAlignedDelayMs(performance.now(), recheckIntervalMs)).unref()

    if (version !== previousVersion) onChange()
  }

  const watcher = watchDirectory(paths, () => {
    if (isDebouncing) return

    isDebouncing = true
    clearTimeout(timer)
    timer = setTimeout(check, debounceMs).unref()
  })

  signal?.addEventListener('abort', () => {
    watcher?.close()
    clearTimeout(timer)
  })

  return {
    retry() {
      version = null
    },
  }
}

/** Returns a string that changes whenever one of the files is created, replaced or deleted. */
export function getFilesVersion(paths: readonly string[]): string {
  return paths.map(getFileVersion).join()
}

/** Synchronous, because a trip through the thread pool costs many times more than the system call. */
function getFileVersion(path: string): string | undefined {
  try {
    const stats = statSync(path, { throwIfNoEntry: false })
    return stats && `${stats.ino} ${stats.size} ${stats.mtimeMs} ${stats.ctimeMs}`
  } catch (error) {
    return (error as NodeJS.ErrnoException).code
  }
}

/**
 * Watches the directory, because a watch on a file ends when the file is replaced. Returns null if the system has no
 * watches left, which leaves the periodic check.
 */
function watchDirectory(paths: readonly string[], onEvent: () => void): FSWatcher | null {
  const names = new Set(paths.map(path => basename(path)))

  try {
    const watcher = watch(dirname(paths[0] as string), { persistent: false }, (_event, name) => {
      if (name === null || names.has(name)) onEvent()
    })
    return watcher.on('error', () => watcher.close())
  } catch {
    return null
  }
}
