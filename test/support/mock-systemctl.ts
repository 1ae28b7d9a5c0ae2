import { readFileSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import type { Test } from 'tap'
import { createTempDirectory } from './temp-directory.ts'

/** Answers `show` from a file for each unit, and records every other command. The file `failure` makes it fail. */
const script = `#!/bin/sh
cd "$(dirname "$0")"
if [ -e failure ]; then cat failure >&2; exit 1; fi
if [ "$1" != show ]; then echo "$*" >>calls; exit; fi
for unit; do
  case $unit in bazaar-*) cat "$unit" 2>/dev/null || printf 'MainPID=0\\nActiveState=inactive\\n\\n' ;; esac
done
`

/** Replaces `systemctl` until the test ends. Each of the shop's units is inactive until it gets other properties. */
export function mockSystemctl(t: Test) {
  const directory = createTempDirectory()
  const write = (name: string, text: string) => writeFileSync(join(directory, name), text, { mode: 0o755 })
  write('systemctl', script)
  write('calls', '')

  const { PATH } = process.env
  process.env.PATH = directory + delimiter + PATH
  t.teardown(() => {
    process.env.PATH = PATH
  })

  return {
    setProperties(unit: string, properties: Record<string, string | number>): void {
      const lines = Object.entries(properties).map(([name, value]) => `${name}=${value}\n`)
      write(unit, `${lines.join('')}\n`)
    },
    failWith: (message: string): void => write('failure', `${message}\n`),
    readCalls: (): string[] => readFileSync(join(directory, 'calls'), 'utf8').split('\n').slice(0, -1),
  }
}
