import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { type Browser, chromium } from 'playwright-core'

/** Chromium's headless build is preferred because it uses less CPU. */
const executablePath = ['chromium-headless-shell', 'chromium']
  .flatMap(name => (process.env.PATH ?? '').split(delimiter).map(directory => join(directory, name)))
  .find(path => existsSync(path))

/** These flags keep Chromium from contacting Google's servers. */
const offlineFlags = [
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
]

/** Returns null if Chromium isn't installed. */
export async function startChromium(...extraFlags: string[]): Promise<Browser | null> {
  if (executablePath === undefined) return null

  return chromium.launch({ executablePath, args: ['--disable-gpu', '--disable-sync', ...offlineFlags, ...extraFlags] })
}
