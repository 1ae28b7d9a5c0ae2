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

/** The names by which GitHub's pages link to headings. */
function anchorsOf(text: string): string[] {
  const headings = Array.from(text.matchAll(/^#+ (.+)$/gm), ([, heading = '']) => heading.toLowerCase())
  return headings.map(heading => heading.replaceAll(/[^\p{L}\p{N} _-]/gu, '').replaceAll(' ', '-'))
}

t.test('every link in the documents leads somewhere', async t => {
  for (const document of docPaths) {
    for (const [link, path = '', anchor] of readRepoFile(document).matchAll(
      /\]\((?!https?:)([^)#]*)(?:#([^)]+))?\)/g,
    )) {
      const target = path === '' ? document : join(dirname(document), path)
      t.ok(existsSync(join(repoRoot, target)), `${document}: ${link}`)
      if (anchor !== undefined)
        t.ok(anchorsOf(readRepoFile(target)).includes(anchor), `${document}: ${link}, a heading`)
    }
  }
})

t.test('every file and folder that the documents name is there', async t => {
  for (const document of docPaths) {
    const named = readRepoFile(document).matchAll(/(?:`|\bnode )((?:apps|bin|docs|infra|packages|test)\/[^`\s]*)/gm)
    for (const [, path = ''] of named) t.ok(existsSync(join(repoRoot, path)), `${document}: ${path}`)
  }
})

const productList = (/```csv\n(.*?)```/s.exec(readRepoFile('docs/store.md'))?.[1] ?? '').replaceAll(/^ +/gm, '')

t.test('a shop takes the list of products that the documents show', async t => {
  const folder = mkdtempSync(join(tmpdir(), 'bazaar-readme-'))
  t.teardown(() => rmSync(folder, { recursive: true }))
  const path = join(folder, 'products.csv')
  writeFileSync(path, productList)

  const { products, notes } = await readProductFile(path)
  t.match(products[0], { name: 'LP-01', title: 'Night Trains, vinyl', price: 24, quantity: 300 })
  t.strictSame(notes, [], 'without a doubt')
})

const [contract, frontend] = [createConstantReader('packages/contract'), createConstantReader('apps/frontend')]
const [days, KiB, MiB] = [24 * 60 * 60, 2 ** 10, 2 ** 20]

/**
 * The numbers that documents and code share. A sentence that is about the `topic`, and has numbers before the `unit`, must have the
 * code's value among these numbers. So a sentence may be worded anew, or move to another document.
 */
const numbers: [topic: RegExp, unit: RegExp, value: number][] = [
  [/mistakes|bugs/, /(planted )?(mistakes|bugs)/, Object.keys(injectedBugs).length],
  [/--soak/, /known seeds|simulated runs/, seedCounts.knownInSoak],
  [/--soak/, /(with )?new seeds/, seedCounts.fresh],
  [/--soak/, /and \d/, seedCounts.known],
  [/127\.0\.0\.1:\d+, until/, /, until/, shopSettings.port.defaultValue],
  [/without a quantity/, /units/, shopSettings.stock.defaultValue],
  [/\bcache[sd]?\b/, /products|of the 12/, shopSettings.cache.defaultValue],
  [/^#+ .* products/, /products/, contract('listedProductsMax')],
  [/\bhold\b.* lasts/, /days/, contract('holdSecondsMax') / days],
  [/order has|at most/, /extras/, contract('extrasMax')],
  [/`data`/, /texts/, contract('dataTextsMax')],
  [/`data`/, /KiB/, contract('dataBytesMax') / KiB],
  [/`reference`|It has 1–/, /characters/, contract('nameLengthMax')],
  [/PUT \/products`/, /products/, frontend('productsTogetherMax')],
  [/\?name=/, /names/, frontend('namesMax')],
  [/`extras`/, /titles/, frontend('titlesShown')],
  [/get a 503 after|After \d+ s they get a 503/, /s\b/, frontend('orderDeadlineMs') / 1000],
  [/travel together/, /ms/, frontend('gatherMs')],
  [/Connections/, /in all/, frontend('publicConnectionsMax')],
  [/GET \/events/, /readers/, frontend('subscribersMax')],
  [/token/, /places/, frontend('placesForTokens')],
  [/connection/, /waiting requests/, createConstantReader('packages/service')('waitingMax')],
  [/not paid|unpaid/, /baskets/, frontend('unpaidOfClientMax')],
  [/a second/, /payment pages/, frontend('requestsPerSecond')],
  [/Minutes to pay/, /minutes/, frontend('payMinutes')],
  [/at most/, /ways of delivery/, frontend('deliveryMax')],
  [/ways of delivery/, /pages/, frontend('pagesMax')],
  [/Pictures/, /Mi?B/, frontend('pictureBytesMax') / MiB],
  [/restore.* skips/, /numbers/, contract('gapMin')],
  [/leader writes nothing/, /s\b/, createConstantReader('apps/order')('leaseMs') / 1000],
]

t.test('the documents have the numbers that the code has', async t => {
  const sentences = docPaths.flatMap(document => extractSentences(document).map(sentence => ({ document, sentence })))
  const unnamed = numbers.filter(([topic, unit, value]) => {
    const beforeUnit = new RegExp(`\\d[\\d,.]*(?= ?(?:${unit.source}))`, 'g')
    const naming = sentences.filter(({ sentence }) => topic.test(sentence) && sentence.match(beforeUnit) !== null)
    for (const { document, sentence } of naming) {
      t.ok(
        sentence.match(beforeUnit)?.map(parseNumber).includes(value),
        `the code has ${value} where ${document} says: ${sentence}`,
      )
    }

    return naming.length === 0
  })

  // A document may stop naming a number. But if many rows find no sentence, the table checks too little.
  const rows = unnamed.map(([topic, unit]) => `${topic} ${unit}`).join('; ')
  t.ok(
    unnamed.length <= numbers.length / 5,
    `rows of the table that no sentence fits, to mend or remove: ${rows || 'none'}`,
  )
})

/** True if `shown` is `measured`, rounded to the digits that it has: 16,000 for 16,292, or 0.19 for 0.185. */
function isRounded(shown: string, measured: number): boolean {
  const [whole = '', decimals] = (/\d[\d,]*(\.\d+)?/.exec(shown)?.[0] ?? '').replaceAll(',', '').split('.')
  const step = decimals === undefined ? 10 ** (/(?<=\d\d)0*$/.exec(whole)?.[0].length ?? 0) : 10 ** -decimals.length
  return Math.abs(parseNumber(shown) - measured) <= step * 0.5001
}

t.test('the README has the figures of the evaluation', async t => {
  const [readme, evaluation] = [extractTableRows('README.md'), extractTableRows('docs/evaluation.md')]
  const figure = (row: RegExp, column: number) =>
    parseNumber(evaluation.find(([name = '']) => row.test(name))?.[column])
  let compared = 0

  const compare = (shown: string, measured: number, what: string): void => {
    t.ok(isRounded(shown, measured), `${what}: the README has ${shown}, docs/evaluation.md ${measured}`)
    compared += 1
  }

  // The table with a column for each probability p.
  const probabilities = readme.find(cells => cells[1]?.startsWith('p = '))?.map(cell => cell.replace('p = ', '')) ?? []
  for (const [name = '', ...cells] of readme.filter(cells => cells.length === probabilities.length)) {
    const column = /^Bazaar/.test(name) ? 1 : /original/.test(name) ? 3 : null
    if (column === null) continue
    for (const [at, cell] of cells.entries()) {
      compare(cell, figure(new RegExp(`^${probabilities[at + 1]}$`), column), name)
    }
  }

  // Rows that are named after a load have the columns of the evaluation's first table.
  for (const [name = '', ...cells] of readme.filter(([name = '']) => /^\d+( connection|, )/.test(name))) {
    const load = new RegExp(`^${parseNumber(name)} connections?${/hot/.test(name) ? ', one hot' : '(, 12|$)'}`)
    for (const [at, cell] of cells.entries()) compare(cell, figure(load, at + 1), name)
  }

  for (const sentence of extractSentences('README.md').filter(sentence => /64 (connections|clients)/.test(sentence))) {
    const shown = /([\d,]+) orders a second/.exec(sentence)?.[1]
    if (shown !== undefined) compare(shown, figure(/^64 connections, 12/, 1), 'orders a second with 64 connections')
  }

  t.ok(compared > 0, 'the README has figures that this test understands')
})

/** The commands that are not typed here, with the test that runs them or the reason why none can. */
const notTyped: [command: RegExp, why: string][] = [
  [
    /bazaar (deploy|install --aws)|^npx cdk|^cd infra/,
    'infra/test/deploy.test.ts runs them against an imitation of AWS',
  ],
  [/^aws |^ssh-keygen /, 'programs of others, for an account at AWS'],
  [
    /bazaar service |systemctl |^cd .*\/opt\/bazaar/,
    'they need a machine with systemd, which test/deploy/ec2-instance.test.ts has',
  ],
  [/^docker /, 'test/release/container.test.ts builds and runs the image with podman'],
  [/^(npm|npx|echo allow-git)/, 'test/release/package.test.ts installs the package in a project of its own'],
  [
    /bazaar (upgrade|install)|^git /,
    'they would change this clone; test/release/upgrade.test.ts upgrades a clone of its own',
  ],
  [
    /BAZAAR_DATABASE=|--database /,
    'the address names another host; test/cluster/postgres.test.ts has a database of its own',
  ],
  [/hooks \w+ https:/, 'the address names another host; test/api/webhooks.test.ts has a receiver of its own'],
  [/--machines /, 'it names other hosts; test/cluster/three-nodes.test.ts has three of its own'],
  [/all\.copy|\bbooks\b|up -d --port 0/, 'test/cli/archive.test.ts types them into a shop with old orders'],
  [/bazaar test\b/, 'it runs this test'],
  [
    /bazaar (bench|chaos)\b/,
    'they keep all processors busy; test/cli/bench.test.ts runs them with fewer rounds, some only in a soak',
  ],
  [/reliability\.ts/, 'it takes a quarter of an hour; test/simulation/simulation.test.ts makes fewer of the same runs'],
  [/^(GET|POST|PUT|PATCH|DELETE|→) /, 'no commands but requests, as test/support/scenarios/checkout.ts sends them'],
]

/** A command after `cd` or `export` depends on it, and so shares its reason. */
function whyNotTyped({ line, precedingLines }: DocCommand): string | undefined {
  const lines = [line, ...precedingLines.filter(earlier => /^(cd|export) /.test(earlier))]
  return notTyped.find(([command]) => lines.some(line => command.test(line)))?.[1]
}

/** The commands that are typed here: those of this project, curl to this computer, and those that copy or move files. */
const programs =
  /^(\w+=\S+ )*(\.\/bin\/bazaar|(\.\/node_modules\/\.bin\/)?node|export|openssl rand|cp|mkdir|mv|curl .*(127\.0\.0\.1|localhost)\S*)( |$)/

/** A path that leads out of the newcomer's own folders. */
const outside = /[ =](\/(?!mnt\/)|~|\.\.)/

/** The address of another host. After `--cors` and `--trust-proxy` it is only compared, and nothing is sent there. */
const otherHost = /:\/\/(?!127\.0\.0\.1|localhost)|\b(?!127\.0\.0\.1|0\.0\.0\.0)\d+(\.\d+){3}|\.example\b/
const isTypable = (line: string): boolean =>
  programs.test(line) && !outside.test(line) && !otherHost.test(line.replaceAll(/--(cors|trust-proxy) \S+/g, ''))

/** Commands that run until Ctrl-C, and what they print once they work. */
const lasting: [command: RegExp, works: RegExp][] = [
  [/bazaar up\b(?!.* -d\b)/, /Ctrl-C/],
  [/bazaar logs.* -f\b/, /^/],
  [/node (examples\/|test\/stripe)/, /http:\/\//],
]

/** What the reader copies from the output of an earlier command, where a document has an ellipsis or an example. */
const blanks: [blank: RegExp, printed: RegExp][] = [
  [/(?<=TOKEN=)…/, /(?<=^|\s)[\w-]{32,}$/gm],
  [/(?<=--today )\S+/, /(?<=today is )\S+/g],
  [/c_…/, /c_[\w-]+/g],
  [/(?<=pages\/)…/, /(?<=pages\/)[\w-]+/g],
]

/** What a command must print, where its exit status does not say enough. */
const outcomes: [command: RegExp, status: number, printed: RegExp][] = [
  [/replay\.ts.* --bug 'leader is/, 1, /both lead in term \d/],
  [/^curl .*8080\/orders/, 0, /^\{"data":\{"number":\d/],
  [/^curl .*3000\/orders/, 0, /"placed"/],
  [/^curl (?!.*4000000000000002)/, 0, /^(?!.*"error")./s],
]

const commands = docPaths.flatMap(extractCommands)
const advice = 'If it cannot run on a new shop, add it with the reason to notTyped in test/repo/docs.test.ts'
const commandMsMax = 60_000
const rereadMsMax = 20_000

t.test('every command in the documents is typed below, or has a reason and options that exist', async t => {
  const helps = new Map<string, string>()
  for (const command of commands) {
    const { document, line } = command
    const why = whyNotTyped(command)
    if (why === undefined) t.ok(isTypable(line), `${document}: no test runs ${line}. ${advice}`)
    for (const [file = ''] of why?.matchAll(/\S+\.ts\b/g) ?? []) t.ok(existsSync(join(repoRoot, file)), file)
    const [, name, words = ''] = /^(?:sudo )?\.\/bin\/bazaar (\w+)(.*)/.exec(line) ?? []
    if (name === undefined || (why === undefined && sandboxSkipReason === false)) continue

    const help = helps.get(name) ?? (await promisify(execFile)(join(repoRoot, 'bin/bazaar'), [name, '--help'])).stdout
    helps.set(name, help)
    for (const [option] of words.matchAll(/(?<= )--?[a-z][\w-]*/g)) {
      t.ok(help.includes(option), `${document}: ${line}: ${option}`)
    }
  }
})

t.test('a newcomer types the commands of the documents, and each works', { skip: sandboxSkipReason }, async t => {
  const { folder, type } = await createSandbox(t)
  const { cert, key } = createSelfSignedCertificate(folder, 'localhost')
  renameSync(cert, join(folder, 'fullchain.pem'))
  renameSync(key, join(folder, 'privkey.pem'))
  writeFileSync(join(folder, 'FILE'), productList)
  writeFileSync(join(folder, 'liste.csv'), 'Code;Titre;Montant;Remise\nTHE-1;Thé vert;4,50;10\n')

  const typed = commands.filter(command => whyNotTyped(command) === undefined && isTypable(command.line))
  const repeats = Map.groupBy(typed, command => `${turnOf(command)} ${command.line}`)
  const [first, ...rest] = Array.from(repeats.values(), ([command]) => command as DocCommand)
  const printed: string[] = []
  const lastingOnes = new Map<string, Terminal>()

  const run = async ({ document, line }: DocCommand, variables = ''): Promise<Terminal> => {
    const exported = typed.filter(other => other.document === document && other.line.startsWith('export '))
    const copied = (text: string, [blank, value]: [RegExp, RegExp]) =>
      text.replace(blank, printed.join('\n').match(value)?.at(-1) ?? '…')
    const whole = [...exported.map(other => other.line), variables + blanks.reduce(copied, line)].join('; ')
    const { works, status, printing } = expectationOf(line)
    let terminal!: Terminal

    const isRight = async (): Promise<boolean> => {
      terminal = type(whole)
      await pollUntil(() => terminal.exitCode() !== null || works?.test(terminal.output()) === true, commandMsMax)
      return terminal.exitCode() === status && printing.test(terminal.output())
    }

    // A person types more slowly than this test. So a request that only reads is repeated until its answer is right.
    if (await pollUntil(isRight, /^curl (?!.* -d )/.test(line) ? rereadMsMax : 0)) {
      t.pass(`${document}: ${line}`)
    } else {
      t.fail(`${document}: ${line} does not work as typed. ${advice}`, {
        status: terminal.exitCode(),
        said: terminal.output(),
      })
    }

    if (works !== undefined && !line.includes('bazaar up')) lastingOnes.set(line, terminal)
    printed.push(terminal.output())
    return terminal
  }

  t.match(first?.line, /bazaar up$/, 'the README begins with the shop that all documents share')
  await run(first as DocCommand)
  const turns = Object.groupBy(rest, turnOf)

  for (const command of [turns.whileOpen, turns.down, turns.recover].flatMap(commands => commands ?? [])) {
    await run(command)
  }

  const runAndStop = async (command: DocCommand, variables?: string): Promise<void> => {
    const terminal = await run(command, variables)
    if (!/bazaar up\b/.test(command.line)) return

    if (terminal.exitCode() === 0) {
      await run({ ...command, line: `./bin/bazaar down ${/--data \S+/.exec(command.line) ?? ''}` })
    }

    await terminal.interrupt()
  }

  for (const command of turns.afterDown ?? []) await runAndStop(command)
  // The other shops in ./data have one replica, because a start with three takes half as long again.
  rmSync(join(folder, 'data'), { recursive: true })
  writeFileSync(join(folder, 'products.csv'), productList)

  for (const command of turns.up ?? []) {
    await runAndStop(command, /--class|--data (?!\.\/data\b)/.test(command.line) ? '' : 'BAZAAR_REPLICAS=1 ')
  }

  for (const [line, { exitCode, output }] of lastingOnes) {
    t.equal(exitCode(), null, `${line} runs until Ctrl-C`, { said: output() })
  }
})

/** Commands that stop the shared shop, need it stopped, or start another shop on its port come after the others. */
function turnOf({ line, precedingLines }: DocCommand) {
  if (precedingLines.some(earlier => earlier.includes('bazaar down'))) return 'afterDown'
  return (['down', 'recover', 'up'] as const).find(name => new RegExp(`bazaar ${name}\\b`).test(line)) ?? 'whileOpen'
}

function expectationOf(line: string) {
  const works = lasting.find(([command]) => command.test(line))?.[1]
  const [, status = works ? null : 0, printing = works ?? /^/] = outcomes.find(([command]) => command.test(line)) ?? []
  return { works, status, printing }
}
