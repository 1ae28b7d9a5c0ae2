import { statSync } from 'node:fs'
import { join } from 'node:path'
import { FrontendClient } from '@bazaar/client'
import { getOrCreateAdminToken, replicaLogPath } from '@bazaar/cluster'
import { pollUntil } from '@bazaar/contract'
import { projectRoot, requireSourceCheckout } from '../project-root.ts'
import { deployUnitsCommand } from '../systemd/units.ts'
import {
  defineCommand,
  exitCodes,
  parseDurationOption,
  runCommand,
  runProgram,
  stringOption,
} from '../terminal/index.ts'
import { installOptionalTools } from './install.ts'

const waitMaxMs = 3_600_000

/** The timeout of a request to the shop. It is longer than the shop's own timeout of 10 s. */
const timeoutMs = 15_000

/** A low estimate of how fast a starting shop reads its log, even on a throttled t2.micro. Used to extend the start timeout. */
const logBytesPerMs = 1000

export const deployCheckCommand = defineCommand({
  meta: { name: 'deploy check', description: 'Waits until a shop is ready, and changes nothing.' },
  args: {
    url: { type: 'string', required: true, valueHint: 'URL', description: 'where the shop is' },
    wait: stringOption(
      'TIME',
      'how long it may take; on the machine itself, a second more for each MB of the log',
      '60s',
    ),
  },
  async run({ args: { url, wait } }) {
    const waitMs = parseDurationOption('wait', wait, waitMaxMs)
    // An environment variable instead of an option, because the boot script may run an older release that would reject `--data`.
    const data = process.env.BAZAAR_DATA
    const token = data === undefined ? null : await getOrCreateAdminToken(data)
    const logBytes = () =>
      data === undefined ? 0 : (statSync(replicaLogPath(data, 'order-1'), { throwIfNoEntry: false })?.size ?? 0)
    const shop = new FrontendClient(url)

    try {
      // A longer log takes longer to replay. The log may still be downloading from the database, so recompute the timeout.
      for (let givenMs = 0, neededMs = waitMs; (await pollUntil(() => shop.ready(), neededMs - givenMs)) === null; ) {
        givenMs = neededMs
        neededMs = Math.min(waitMs + Math.floor(logBytes() / logBytesPerMs), waitMaxMs)
        if (neededMs <= givenMs) throw new Error(`not ready after ${givenMs / 1000} s (GET ${url}/ready)`)
      }

      const products = await shop.products({ timeoutMs })
      // Tests a write by saving a product's price unchanged. The API rejects more than two decimals, so skip such prices.
      const product = products.find(({ price }) => Number(price.toFixed(2)) === price)
      const isWritten = token !== null && product !== undefined
      if (isWritten) await shop.putProduct(product.name, product.price, token, { timeoutMs })
      console.log(`ready, with ${products.length} products${isWritten ? ', and takes changes' : ''}`)
      process.exitCode = exitCodes.ok
    } catch (error) {
      console.error(`bazaar: ${url}: ${(error as Error).message}`)
      process.exitCode = exitCodes.failed
    } finally {
      await shop.close()
    }
  },
})

/** Runs `bazaar deploy`. The subcommands `units` (systemd) and `check` run on the server, so they must not need AWS tools. */
export async function runDeploy(words: readonly string[]): Promise<number> {
  if (words[0] === 'units') return runCommand(deployUnitsCommand, words.slice(1))
  if (words[0] === 'check') return runCommand(deployCheckCommand, words.slice(1))
  requireSourceCheckout('deploy')
  if (!words.includes('--help') && !words.includes('-h')) installOptionalTools('infra')

  return runProgram(process.execPath, [join(projectRoot, 'infra/bin/deploy.ts'), ...words])
}
