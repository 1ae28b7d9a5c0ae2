import { globSync } from 'node:fs'
import { alertKinds, shopSettings } from '@bazaar/contract'
import t from 'tap'
import { contextKeyDescriptions } from '../../packages/cli/src/commands/deploy-options.ts'
import { injectedBugs } from '../simulation/bug-catalog.ts'
import { seedCounts } from '../simulation/seeds.ts'
import {
  createConstantReader,
  docPaths,
  extractSentences,
  extractTableRows,
  parseNumber,
  readRepoFile,
  repoRoot,
} from '../support/docs/markdown.ts'

const readContractConstant = createConstantReader('packages/contract')
const readFrontendConstant = createConstantReader('apps/frontend')
const readOrderConstant = createConstantReader('apps/order')

const secondsPerDay = 24 * 60 * 60
const hourMs = 60 * 60 * 1000
const KiB = 2 ** 10
const MiB = 2 ** 20

/**
 * Numbers that appear in both the docs and the code. If a sentence matches `topic` and has numbers followed by `unit`,
 * one of them must be `value`. This lets you reword a sentence or move it to another document.
 */
const documentedNumbers: [topic: RegExp, unit: RegExp, readValue: () => number][] = [
  [/bugs/, /(injected )?bugs/, () => Object.keys(injectedBugs).length],
  [/soak test runs/, /known seeds/, () => seedCounts.knownInSoak],
  [/test suite runs/, /new seeds/, () => seedCounts.fresh],
  [/test suite runs/, /known seeds/, () => seedCounts.known],
  [/127\.0\.0\.1:\d+, until/, /, until/, () => shopSettings.port.defaultValue],
  [/twelve sample products/, /units/, () => shopSettings.stock.defaultValue],
  [/\bcache[sd]?\b/, /products|of the 12/, () => shopSettings.cache.defaultValue],
  [/A shop can have/, /products/, () => readContractConstant('maxProducts')],
  [/\bhold\b.* lasts/, /days/, () => readContractConstant('maxHoldSeconds') / secondsPerDay],
  [/order has|at most/, /extras/, () => readContractConstant('maxExtras')],
  [/`data`/, /fields/, () => readContractConstant('maxDataTexts')],
  [/`data`/, /KiB/, () => readContractConstant('maxDataBytes') / KiB],
  [/`reference`/, /characters/, () => readContractConstant('maxNameLength')],
  [/PUT \/products`/, /products/, () => readContractConstant('maxProductsPerRequest')],
  [/`extras`/, /largest/, () => readContractConstant('maxListedAdjustments')],
  [/get a 503 after/, /seconds/, () => readFrontendConstant('orderDeadlineMs') / 1000],
  [/for a batch to fill/, /ms/, () => readFrontendConstant('minWindowMs')],
  [/A server accepts/, /connections/, () => readFrontendConstant('maxPublicConnections')],
  [/GET \/events/, /readers/, () => readFrontendConstant('maxEventSubscribers')],
  [/token/, /slots/, () => readFrontendConstant('reservedTokenSlots')],
  [/unpaid/, /unpaid carts/, () => readFrontendConstant('maxUnpaidCartsPerNetwork')],
  [/per product/, /items/, () => readFrontendConstant('maxItemsPerProduct')],
  [/Stripe/, /requests per second/, () => readFrontendConstant('requestsPerSecond')],
  [/refund/, /hours/, () => readContractConstant('refundRetryWindowMs') / hourMs],
  [/Hold items while a customer pays/, /minutes/, () => readFrontendConstant('payMinutes')],
  [/at most/, /shipping methods/, () => readContractConstant('maxShippingMethods')],
  [/GIF file of up to/, /Mi?B/, () => readContractConstant('maxImageBytes') / MiB],
  [/restore.* skips/, /numbers/, () => readContractConstant('minOrderNumberGap')],
  [/leader writes nothing/, /seconds/, () => readOrderConstant('leaderLeaseMs') / 1000],
]

const ruleStep = 'step 4 in apps/order/src/domain/commands/order-changes.ts'

t.test('each time limit in an order rule is documented', async t => {
  const source = globSync('apps/order/src/domain/commands/*.ts', { cwd: repoRoot }).map(readRepoFile).join('\n')
  const durations = source.match(/(?<=const )\w+(Days|Hours|Minutes|Seconds|Ms)(?= = \d[\d_ *]*$)/gm) ?? []
  const limits = durations.filter(name => !/^(one)?(day|hour|minute|second)(In)?(Seconds|Ms)$/i.test(name))
  const missing = limits.filter(name => !documentedNumbers.some(([, , read]) => String(read).includes(name)))

  t.strictSame(missing, [], `each limit has a sentence in the docs and a row in documentedNumbers: see ${ruleStep}`)
})

t.test('the table of context keys has every key of the stack, once', async t => {
  const rows = extractTableRows('docs/operations/aws-shop.md')
  const keys = rows.flatMap(([firstCell = '']) => firstCell.match(/(?<=`)\w+(?=`)/g) ?? [])
  t.strictSame(keys.sort(), Object.keys(contextKeyDescriptions).sort())
})

t.test('the page on alerts has a row for every kind of alert, and for no other', async t => {
  const rows = extractTableRows('docs/operations/alerts.md')
  const kinds = new Set(rows.flatMap(([firstCell = '']) => firstCell.match(/(?<=`)[\w-]+(?=`)/g) ?? []))
  t.strictSame([...kinds].sort(), alertKinds.toSorted())
})

const sentences = docPaths.flatMap(document => extractSentences(document).map(sentence => ({ document, sentence })))

// Each row is a test of its own, so that a renamed constant fails only its row.
for (const [topic, unit, readValue] of documentedNumbers) {
  t.test(`the numbers for ${topic} and ${unit} match the code`, async t => {
    const value = readValue()
    const numberPattern = new RegExp(`\\d[\\d,.]*(?= ?(?:${unit.source}))`, 'g')
    const mentions = sentences.filter(({ sentence }) => topic.test(sentence) && sentence.match(numberPattern) !== null)
    const advice = `write one (for an order rule, see ${ruleStep}), or update this row if the sentence was reworded`
    t.not(mentions.length, 0, `a sentence in the docs states ${value}; if none does, ${advice}`)

    for (const { document, sentence } of mentions) {
      const numbers = sentence.match(numberPattern)?.map(parseNumber)
      t.ok(numbers?.includes(value), `the code has ${value} where ${document} says: ${sentence}`)
    }
  })
}
