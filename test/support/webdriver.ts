/** Drives the system's WebKit and Firefox. Playwright works only with its own builds of them. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, globSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import type { Test } from 'tap'
import { findFreePort } from '../../packages/lab/src/free-port.ts'
import { killIfRunning, listProcessTree } from './process-tree.ts'
import { createTempDirectory } from './temp-directory.ts'
import { waitFor } from './wait.ts'

const engines = {
  WebKit: {
    programs: ['WebKitWebDriver', 'Xvfb'],
    describe: () => ({
      'webkitgtk:browserOptions': {
        binary: globSync('/usr/lib/*/webkit2gtk-4.*/MiniBrowser')[0],
        args: ['--automation'],
      },
    }),
  },
  Firefox: {
    programs: ['geckodriver', 'firefox-esr'],
    // Firefox would contact Mozilla. Everything but loopback goes to a proxy that doesn't exist.
    describe: (proxy: string) => ({
      proxy: { proxyType: 'manual', httpProxy: proxy, sslProxy: proxy },
      'moz:firefoxOptions': {
        args: ['-headless'],
        prefs: {
          'network.proxy.allow_bypass': false,
          'network.proxy.failover_direct': false,
          'network.dns.forceResolve': '127.0.0.1',
          'network.dns.native_https_query': false,
          'network.connectivity-service.enabled': false,
          'network.captive-portal-service.enabled': false,
          'network.trr.mode': 5,
        },
      },
    }),
  },
}

type Engine = keyof typeof engines

export function skipUnlessInstalled(engine: Engine): string | false {
  const directories = (process.env.PATH ?? '').split(delimiter)
  const missing = engines[engine].programs.find(name => !directories.some(path => existsSync(join(path, name))))
  return missing !== undefined && `no ${missing} on the PATH`
}

async function startDriver(t: Test, engine: Engine): Promise<string> {
  const home = createTempDirectory()
  const env: NodeJS.ProcessEnv = {
    PATH: process.env.PATH,
    HOME: home,
    TMPDIR: home,
    LANGUAGE: 'en_US',
    LANG: 'C.UTF-8',
    // The tests have neither a desktop session nor a graphics card.
    DBUS_SESSION_BUS_ADDRESS: 'disabled:',
    WEBKIT_DISABLE_COMPOSITING_MODE: '1',
    WEBKIT_SKIA_ENABLE_CPU_RENDERING: '1',
  }

  if (engine === 'WebKit') {
    const display = spawn('Xvfb', ['-displayfd', '1', '-nolisten', 'tcp'], { stdio: ['ignore', 'pipe', 'ignore'] })
    t.teardown(() => display.kill() && once(display, 'exit'))
    env.DISPLAY = `:${Number(await once(display.stdout, 'data'))}`
  }

  const port = await findFreePort()
  const driver = spawn(engines[engine].programs[0], [`--port=${port}`], { env, cwd: home, stdio: 'ignore' })
  t.teardown(() => listProcessTree(driver.pid as number).forEach(killIfRunning))

  const url = `http://127.0.0.1:${port}`
  await waitFor('the driver', () => fetch(`${url}/status`).catch(() => null))
  return url
}

async function post(url: string, body: object) {
  const response = await fetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
  })
  const { value } = await response.json()
  if (!response.ok) throw new Error(`${url}: ${value.error}: ${value.message}`)
  return value
}

export async function openEngine(t: Test, engine: Engine) {
  const driverUrl = await startDriver(t, engine)
  const alwaysMatch = engines[engine].describe(`127.0.0.1:${await findFreePort()}`)
  const { sessionId } = await post(`${driverUrl}/session`, { capabilities: { alwaysMatch } })
  const command = (path: string, body: object = {}) => post(`${driverUrl}/session/${sessionId}/${path}`, body)

  const find = (xpath: string) =>
    waitFor(xpath, () => command('element', { using: 'xpath', value: xpath }).catch(() => null))

  return {
    find,
    goto: (url: string) => command('url', { url }),
    evaluate: (script: string, ...args: unknown[]) => command('execute/sync', { script, args }),
    /** Uses the keyboard, since the pages ignore a click on a button that has just appeared under the pointer. */
    async press(label: string, within = '') {
      const button = await find(
        `${within}//button[starts-with(normalize-space(), "${label}") and not(@disabled or @aria-disabled)]`,
      )
      await command(`element/${Object.values(button)[0]}/value`, { text: ' ' })
    },
  }
}
