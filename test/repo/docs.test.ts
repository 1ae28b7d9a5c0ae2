import { execFile } from 'node:child_process'
import { existsSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { pollUntil, shopSettings } from '@bazaar/contract'
import t from 'tap'
import { readProductFile } from '../../packages/cli/src/products/product-file.ts'
import { injectedBugs } from '../simulation/bug-catalog.ts'
import { seedCounts } from '../simulation/seeds.ts'
import { createSelfSignedCertificate } from '../support/certificate.ts'
import {
  createConstantReader,
  type DocCommand,
  docPaths,
  extractCommands,
  extractSentences,
  extractTableRows,
  parseNumber,
  readRepoFile,
  repoRoot,
} from '../support/docs/markdown.ts'
import { createSandbox, sandboxSkipReason, type Terminal } from '../support/docs/sandbox.ts'

/** Returns the anchors that GitHub generates for a document's headings. */
function listAnchors(markdown: string): string[] {
  const headings = Array.from(markdown.matchAll(/^#+ (.+)$/gm), ([, heading = '']) => heading.toLowerCase())
  return headings.map(heading => heading.replaceAll(/[^\p{L}\p{N} _-]/gu, '').replaceAll(' ', '-'))
}

t.test('every relative link in the docs resolves', async t => {
  const linkPattern = /\]\((?!https?:)([^)#]*)(?:#([^)]+))?\)/g

  for (const document of docPaths) {
    for (const [link, path = '', anchor] of readRepoFile(document).matchAll(linkPattern)) {
      const target = path === '' ? document : join(dirname(document), path)
      t.ok(existsSync(join(repoRoot, target)), `${document}: ${link}`)

      if (anchor !== undefined) {
        t.ok(listAnchors(readRepoFile(target)).includes(anchor), `${document}: the heading of ${link}`)
      }
    }
  }
})

t.test('every file and directory mentioned in the docs exists', async t => {
  const pathPattern = /(?:`|\bnode )((?:apps|bin|docs|infra|packages|test)\/[^`\s]*)/gm

  for (const document of docPaths) {
    for (const [, path = ''] of readRepoFile(document).matchAll(pathPattern)) {
      t.ok(existsSync(join(repoRoot, path)), `${document}: ${path}`)
    }
  }
})

const csvBlock = /```csv\n(.*?)```/s.exec(readRepoFile('docs/selling/open-your-store.md'))?.[1] ?? ''
const exampleProductsCsv = csvBlock.replaceAll(/^ +/gm, '')

t.test('the example product file can be imported', async t => {
  const directory = mkdtempSync(join(tmpdir(), 'bazaar-readme-'))
  t.teardown(() => rmSync(directory, { recursive: true }))
  const path = join(directory, 'products.csv')
  writeFileSync(path, exampleProductsCsv)

  const { products, notes } = await readProductFile(path)
  t.match(products[0], { name: 'LP-01', title: 'Night Trains, vinyl', price: 24, quantity: 300 })
  t.strictSame(notes, [], 'there are no warnings')
})

const readContractConstant = createConstantReader('packages/contract')
const readServiceConstant = createConstantReader('packages/service')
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
const documentedNumbers: [topic: RegExp, unit: RegExp, value: number][] = [
  [/mistakes|bugs/, /(planted )?(mistakes|bugs)/, Object.keys(injectedBugs).length],
  [/--soak/, /known seeds|simulated runs/, seedCounts.knownInSoak],
  [/--soak/, /(with )?new seeds/, seedCounts.fresh],
  [/--soak/, /and \d/, seedCounts.known],
  [/127\.0\.0\.1:\d+, until/, /, until/, shopSettings.port.defaultValue],
  [/without a quantity/, /units/, shopSettings.stock.defaultValue],
  [/\bcache[sd]?\b/, /products|of the 12/, shopSettings.cache.defaultValue],
  [/^#+ .* products/, /products/, readContractConstant('maxProducts')],
  [/\bhold\b.* lasts/, /days/, readContractConstant('holdSecondsMax') / secondsPerDay],
  [/order has|at most/, /extras/, readContractConstant('extrasMax')],
  [/`data`/, /texts/, readContractConstant('dataTextsMax')],
  [/`data`/, /KiB/, readContractConstant('dataBytesMax') / KiB],
  [/`reference`|It has 1–/, /characters/, readContractConstant('nameLengthMax')],
  [/PUT \/products`/, /products/, readFrontendConstant('maxProductsPerRequest')],
  [/\?name=/, /names/, readFrontendConstant('maxNamesPerRequest')],
  [/`extras`/, /titles/, readFrontendConstant('maxListedAdjustments')],
  [/get a 503 after|After \d+ s they get a 503/, /s\b/, readFrontendConstant('orderDeadlineMs') / 1000],
  [/travel together/, /ms/, readFrontendConstant('minWindowMs')],
  [/Connections/, /in all/, readFrontendConstant('maxPublicConnections')],
  [/GET \/events/, /readers/, readFrontendConstant('maxEventSubscribers')],
  [/token/, /places/, readFrontendConstant('reservedTokenSlots')],
  [/connection/, /waiting requests/, readServiceConstant('throttleThreshold')],
  [/unpaid/, /unpaid carts/, readFrontendConstant('maxUnpaidCartsPerNetwork')],
  [/per product/, /items/, readFrontendConstant('maxItemsPerProduct')],
  [/Stripe/, /requests per second/, readFrontendConstant('requestsPerSecond')],
  [/refund/, /hours/, readContractConstant('refundRetryWindowMs') / hourMs],
  [/Hold items while a customer pays/, /minutes/, readFrontendConstant('payMinutes')],
  [/at most/, /shipping methods/, readContractConstant('maxShippingMethods')],
  [/shipping methods/, /policies/, readContractConstant('maxPolicies')],
  [/GIF file of up to/, /Mi?B/, readContractConstant('maxImageBytes') / MiB],
  [/restore.* skips/, /numbers/, readContractConstant('minOrderNumberGap')],
  [/leader writes nothing/, /s\b/, readOrderConstant('leaderLeaseMs') / 1000],
]

t.test('the numbers in the docs match the code', async t => {
  const sentences = docPaths.flatMap(document => extractSentences(document).map(sentence => ({ document, sentence })))
  const unusedRows: string[] = []

  for (const [topic, unit, value] of documentedNumbers) {
    const numberPattern = new RegExp(`\\d[\\d,.]*(?= ?(?:${unit.source}))`, 'g')
    const mentions = sentences.filter(({ sentence }) => topic.test(sentence) && sentence.match(numberPattern) !== null)
    if (mentions.length === 0) unusedRows.push(`${topic} ${unit}`)

    for (const { document, sentence } of mentions) {
      const numbers = sentence.match(numberPattern)?.map(parseNumber)
      t.ok(numbers?.includes(value), `the code has ${value} where ${document} says: ${sentence}`)
    }
  }

  // The docs may drop a number. But if many rows match no sentence, the table no longer checks enough.
  t.ok(
    unusedRows.length <= documentedNumbers.length / 5,
    `rows that match no sentence and should be fixed or removed: ${unusedRows.join('; ') || 'none'}`,
  )
})

/** True if `shown` is `measured` rounded to the precision of `shown`, such as 16,000 for 16,292 or 0.19 for 0.185. */
function isRoundedFrom(shown: string, measured: number): boolean {
  const digits = /\d[\d,]*(\.\d+)?/.exec(shown)?.[0] ?? ''
  const [integerPart = '', decimals] = digits.replaceAll(',', '').split('.')

  // The first two digits are always significant.
  const trailingZeros = /(?<=\d\d)0*$/.exec(integerPart)?.[0].length ?? 0
  const precision = decimals === undefined ? 10 ** trailingZeros : 10 ** -decimals.length

  // Slightly more than half allows for floating-point error.
  return Math.abs(parseNumber(shown) - measured) <= precision * 0.5001
}

t.test("the README's figures match the evaluation", async t => {
  const readmeRows = extractTableRows('README.md')
  const evaluationRows = extractTableRows('docs/evaluation.md')
  let comparisonCount = 0

  const readFigure = (rowLabel: RegExp, column: number): number => {
    const row = evaluationRows.find(([label = '']) => rowLabel.test(label))
    return parseNumber(row?.[column])
  }

  const compare = (shown: string, measured: number, label: string): void => {
    t.ok(isRoundedFrom(shown, measured), `${label}: the README has ${shown}, docs/evaluation.md has ${measured}`)
    comparisonCount += 1
  }

  // The README has a column for each order probability p, where the evaluation has a row.
  const header = readmeRows.find(cells => cells[1]?.startsWith('p = ')) ?? []
  const probabilities = header.slice(1).map(cell => cell.replace('p = ', ''))
  const evaluationColumns = { bazaar: 1, original: 3 }

  for (const [label = '', ...cells] of readmeRows.filter(cells => cells.length === header.length)) {
    const isBazaar = label.startsWith('Bazaar')
    if (!isBazaar && !label.includes('original')) continue

    const column = isBazaar ? evaluationColumns.bazaar : evaluationColumns.original
    for (const [index, cell] of cells.entries()) {
      compare(cell, readFigure(new RegExp(`^${probabilities[index]}$`), column), label)
    }
  }

  // Rows that are labeled with a load have the same columns as the evaluation's first table.
  for (const [label = '', ...cells] of readmeRows.filter(([label = '']) => /^\d+( connection|, )/.test(label))) {
    const suffix = label.includes('hot') ? ', one hot' : '(, 12|$)'
    const rowLabel = new RegExp(`^${parseNumber(label)} connections?${suffix}`)
    for (const [index, cell] of cells.entries()) compare(cell, readFigure(rowLabel, index + 1), label)
  }

  for (const sentence of extractSentences('README.md').filter(sentence => /64 (connections|clients)/.test(sentence))) {
    const shown = /([\d,]+) orders a second/.exec(sentence)?.[1]
    if (shown !== undefined) compare(shown, readFigure(/^64 connections, 12/, 1), 'throughput with 64 connections')
  }

  t.ok(comparisonCount > 0, 'the README has figures that this test understands')
})

/** Commands that this file doesn't run, each with the test that covers it or the reason why no test can. */
const excludedCommands: [pattern: RegExp, reason: string][] = [
  [/bazaar (deploy|install --aws)|^npx cdk|^cd infra/, 'infra/test/deploy.test.ts runs them against a mock of AWS'],
  [/^aws |^ssh-keygen /, 'these are third-party programs for use with an AWS account'],
  [/^sudo /, 'they set up or use a service; test/deploy/own-server.test.ts follows the guides in a container'],
  [/bazaar service |systemctl |^cd .*\/opt\/bazaar/, 'they need systemd, which test/deploy/ec2-instance.test.ts has'],
  [/^(\w+=\S+ )*docker /, 'test/release/container.test.ts checks the compose file and runs the image with Podman'],
  [/^(npm|npx|echo allow-git)/, 'test/release/package.test.ts installs the package in a new project'],
  [/bazaar (upgrade|install)|^git /, 'they would change this clone; test/release/upgrade.test.ts uses its own'],
  [/BAZAAR_DATABASE=|--database /, 'the URL is on another host; test/cluster/postgres.test.ts has its own database'],
  [/hooks \w+ https:/, 'the URL is on another host; test/api/webhooks.test.ts has its own receiver'],
  [/hooks resume$/, 'it needs a paused shop, which test/api/webhooks.test.ts has'],
  [/--machines /, 'it needs other hosts; test/cluster/three-nodes.test.ts has three'],
  [/all\.copy|\bbooks\b|up -d --port 0/, 'test/cli/archive.test.ts runs them on a shop with old orders'],
  [/orders --tracking |"tracking":/, 'they need orders to ship, which test/store/shipping.test.ts has'],
  [/bazaar up .*--backup-to /, 'test/cli/nightly-backups.test.ts runs it and waits for the backups'],
  [/restore s3:|--data \.\/trial/, 'they need nightly backups, which test/cli/restore-sources.test.ts has'],
  [/bazaar test\b/, 'it runs this test'],
  [/bazaar (bench|chaos)\b/, 'they use every CPU; test/cli/bench.test.ts runs shorter versions, some only in a soak'],
  [/reliability\.ts/, 'it takes 15 minutes; test/simulation/simulation.test.ts runs fewer of the same simulations'],
  [/^(GET|POST|PUT|PATCH|DELETE|→) /, 'these are HTTP requests, which test/support/scenarios/checkout.ts sends'],
]

/** A command that follows `cd` or `export` depends on it, so it is excluded for the same reason. */
function findExclusionReason({ line, precedingLines }: DocCommand): string | undefined {
  const lines = [line, ...precedingLines.filter(precedingLine => /^(cd|export) /.test(precedingLine))]
  return excludedCommands.find(([pattern]) => lines.some(line => pattern.test(line)))?.[1]
}

/** This file runs only the project's own commands, curl against localhost, and commands that copy or move files. */
const allowedProgramPattern =
  /^(\w+=\S+ )*(\.\/bin\/bazaar|(\.\/node_modules\/\.bin\/)?node|export|openssl rand|cp|mkdir|mv|curl .*(127\.0\.0\.1|localhost)\S*)( |$)/

/** A path outside the sandbox's directories. */
const outsidePathPattern = /[ =](\/(?!mnt\/)|~|\.\.)/

const remoteHostPattern = /:\/\/(?!127\.0\.0\.1|localhost)|\b(?!127\.0\.0\.1|0\.0\.0\.0)\d+(\.\d+){3}|\.example\b/

function isSafeToRun(line: string): boolean {
  // The shop only compares or prints the values of these options. It never connects to them.
  const withoutAllowlists = line.replaceAll(/--(cors|trust-proxy|public-url) \S+/g, '')
  return (
    allowedProgramPattern.test(line) && !outsidePathPattern.test(line) && !remoteHostPattern.test(withoutAllowlists)
  )
}

/** Commands that run until Ctrl-C, and what they print once they're ready. */
const longRunningCommands: [pattern: RegExp, readyOutput: RegExp][] = [
  [/bazaar up\b(?!.* -d\b)/, /Ctrl-C/],
  [/bazaar logs.* -f\b/, /^/],
  [/node (examples\/|test\/support\/mocks\/stripe)/, /http:\/\//],
]

/** Placeholders in the docs, and the values that the reader copies into them from the output of earlier commands. */
const placeholders: [placeholder: RegExp, value: RegExp][] = [
  [/(?<=TOKEN=)…/, /(?<=^|\s)[\w-]{32,}$/gm],
  [/(?<=--today )\S+/, /(?<=today is )\S+/g],
  [/c_…/, /c_[\w-]+/g],
  [/(?<=pages\/)…/, /(?<=pages\/)[\w-]+/g],
]

/** Commands for which exit code 0 is either wrong or not enough. */
const expectedResults: [pattern: RegExp, exitCode: number, output: RegExp][] = [
  [/replay\.ts.* --bug 'leader is/, 1, /both lead in term \d/],
  [/^curl .*8080\/orders/, 0, /^\{"data":\{"number":\d/],
  [/^curl .*3000\/orders/, 0, /"placed"/],
  [/^curl (?!.*4000000000000002)/, 0, /^(?!.*"error")./s],
]

const commands = docPaths.flatMap(extractCommands)
const failureHint = "If it can't run on a new shop, add it to excludedCommands in test/repo/docs.test.ts"

/** These timeouts only end a hang. */
const commandTimeoutMs = 180_000
const readRetryTimeoutMs = 60_000

t.test('every documented command is either run below, or excluded for a reason and uses real options', async t => {
  const helpTexts = new Map<string, string>()

  for (const command of commands) {
    const { document, line } = command
    const reason = findExclusionReason(command)
    if (reason === undefined) t.ok(isSafeToRun(line), `${document}: no test runs ${line}. ${failureHint}`)
    for (const [file = ''] of reason?.matchAll(/\S+\.ts\b/g) ?? []) t.ok(existsSync(join(repoRoot, file)), file)

    const [, name, args = ''] = /^(?:sudo )?\.\/bin\/bazaar (\w+)(.*)/.exec(line) ?? []
    const runsInSandbox = reason === undefined && sandboxSkipReason === false
    if (name === undefined || runsInSandbox) continue

    const help = helpTexts.get(name) ?? (await readHelp(name))
    helpTexts.set(name, help)
    for (const [option] of args.matchAll(/(?<= )--?[a-z][\w-]*/g)) {
      t.ok(help.includes(option), `${document}: ${line}: ${option}`)
    }
  }
})

t.test('the documented commands work for a new user', { skip: sandboxSkipReason }, async t => {
  const { directory, openTerminal } = await createSandbox(t)
  writeExampleFiles(directory)

  const runnableCommands = commands.filter(
    command => findExclusionReason(command) === undefined && isSafeToRun(command.line),
  )
  const [firstCommand, ...otherCommands] = removeDuplicates(runnableCommands)
  const outputs: string[] = []
  const backgroundTerminals = new Map<string, Terminal>()

  const run = async ({ document, line }: DocCommand, envPrefix = ''): Promise<Terminal> => {
    const exportLines = runnableCommands
      .filter(command => command.document === document && command.line.startsWith('export '))
      .map(command => command.line)
    const script = [...exportLines, envPrefix + fillPlaceholders(line, outputs.join('\n'))].join('; ')
    const expected = getExpectedResult(line)
    let terminal!: Terminal

    const attempt = async (): Promise<boolean> => {
      terminal = openTerminal(script)
      const isReady = () => expected.readyOutput?.test(terminal.output()) === true
      await pollUntil(() => terminal.exitCode() !== null || isReady(), commandTimeoutMs)
      return terminal.exitCode() === expected.exitCode && expected.output.test(terminal.output())
    }

    // This test types faster than a person, so a read-only request is retried until the shop has caught up.
    const isReadOnly = /^curl (?!.* -d )/.test(line)
    if (await pollUntil(attempt, isReadOnly ? readRetryTimeoutMs : 0)) {
      t.pass(`${document}: ${line}`)
    } else {
      t.fail(`${document}: ${line} doesn't work as written. ${failureHint}`, {
        exitCode: terminal.exitCode(),
        output: terminal.output(),
      })
    }

    if (expected.readyOutput !== undefined && !line.includes('bazaar up')) backgroundTerminals.set(line, terminal)
    outputs.push(terminal.output())
    return terminal
  }

  const runAndStopShop = async (command: DocCommand, envPrefix?: string): Promise<void> => {
    const terminal = await run(command, envPrefix)
    if (!/bazaar up\b/.test(command.line)) return

    const isDetached = terminal.exitCode() === 0
    if (isDetached) await run({ ...command, line: `./bin/bazaar down ${/--data \S+/.exec(command.line) ?? ''}` })
    await terminal.interrupt()
  }

  t.match(firstCommand?.line, /bazaar up$/, 'the README begins by starting the shop that all documents share')
  await run(firstCommand as DocCommand)

  const { whileOpen = [], down = [], recover = [], afterDown = [], up = [] } = Object.groupBy(otherCommands, getPhase)
  for (const command of [...whileOpen, ...down, ...recover]) await run(command)
  for (const command of afterDown) await runAndStopShop(command)

  rmSync(join(directory, 'data'), { recursive: true })
  writeFileSync(join(directory, 'products.csv'), exampleProductsCsv)

  // The remaining shops in ./data get one replica, because starting three takes 50% longer.
  for (const command of up) {
    const usesOtherDirectory = /--class|--data (?!\.\/data\b)/.test(command.line)
    await runAndStopShop(command, usesOtherDirectory ? '' : 'BAZAAR_REPLICAS=1 ')
  }

  for (const [line, { exitCode, output }] of backgroundTerminals) {
    t.equal(exitCode(), null, `${line} runs until Ctrl-C`, { output: output() })
  }
})

async function readHelp(commandName: string): Promise<string> {
  const { stdout } = await promisify(execFile)(join(repoRoot, 'bin/bazaar'), [commandName, '--help'])
  return stdout
}

/** Creates the files that the documented commands expect the reader to have. */
function writeExampleFiles(directory: string): void {
  const { cert, key } = createSelfSignedCertificate(directory, 'localhost')
  renameSync(cert, join(directory, 'fullchain.pem'))
  renameSync(key, join(directory, 'privkey.pem'))

  writeFileSync(join(directory, 'FILE'), exampleProductsCsv)
  writeFileSync(join(directory, 'liste.csv'), 'Code;Titre;Montant;Remise\nTHE-1;Thé vert;4,50;10\n')
}

/** Keeps the first occurrence of each command in each phase. */
function removeDuplicates(commands: readonly DocCommand[]): DocCommand[] {
  const groups = Map.groupBy(commands, command => `${getPhase(command)} ${command.line}`)
  return Array.from(groups.values(), ([command]) => command as DocCommand)
}

/** Commands that stop the shared shop, need it stopped, or start another shop on its port run after the others. */
function getPhase({ line, precedingLines }: DocCommand) {
  if (precedingLines.some(precedingLine => precedingLine.includes('bazaar down'))) return 'afterDown'
  return (['down', 'recover', 'up'] as const).find(name => new RegExp(`bazaar ${name}\\b`).test(line)) ?? 'whileOpen'
}

function fillPlaceholders(line: string, earlierOutput: string): string {
  let filledLine = line
  for (const [placeholder, valuePattern] of placeholders) {
    const latestValue = earlierOutput.match(valuePattern)?.at(-1)
    filledLine = filledLine.replace(placeholder, latestValue ?? '…')
  }

  return filledLine
}

/** The expected `exitCode` is null for a command that should still be running. */
function getExpectedResult(line: string) {
  const readyOutput = longRunningCommands.find(([pattern]) => pattern.test(line))?.[1]

  const expectedResult = expectedResults.find(([pattern]) => pattern.test(line))
  if (expectedResult !== undefined) {
    const [, exitCode, output] = expectedResult
    return { readyOutput, exitCode, output }
  }

  if (readyOutput !== undefined) return { readyOutput, exitCode: null, output: readyOutput }
  return { readyOutput, exitCode: 0, output: /^/ }
}
