import type { DocCommand } from './markdown.ts'

/** Commands that the docs test doesn't run, each with the test that covers it or the reason why no test can. */
const excludedCommands: [pattern: RegExp, reason: string][] = [
  [/bazaar (deploy|install --aws)|^npx cdk|^cd infra/, 'infra/test/deploy.test.ts runs them against a mock of AWS'],
  [/SHOP_IP|INSTANCE_ID|^cd \.\.$|localhost\/orders/, 'test/deploy/aws-walkthrough.ts runs them on a mock instance'],
  [/^aws |^ssh-keygen /, 'these are third-party programs for use with an AWS account'],
  [/^sudo /, 'they set up or use a service; test/deploy/own-server.ts follows the guides in a container'],
  [/bazaar service |systemctl |\/var\/lib\/bazaar/, 'they need systemd, which test/deploy/ec2-instance.ts has'],
  [/^(\w+=\S+ )*docker /, 'test/release/container.ts checks the compose file and runs the image with Podman'],
  [/^kubectl /, "they need a cluster; test/release/container.ts runs the image with the manifest's settings"],
  [/^npm run dev|^export BAZAAR_DATA=DIRECTORY/, 'test/cli/dev.test.ts runs them in a copy of this clone'],
  [/^export BAZAAR_DATA=\$\(mktemp|:8070\//, 'they need the background jobs of one shell, which ends after each line'],
  [/^(npm|npx|echo allow-git)/, 'test/release/package.ts installs the package in a new project'],
  [/bazaar (upgrade|install)|^git /, 'they change the clone; test/release/store-upgrade.test.ts has its own'],
  [/BAZAAR_DATABASE=|--database /, 'the URL is on another host; test/cluster/postgres.test.ts has its own database'],
  [/^(psql|createdb) /, 'test/cluster/postgres-restore.test.ts and test/cluster/postgres-move.test.ts run them'],
  [/^(NAME|RENAMED)=|PGHOST=/, 'test/cluster/postgres-move.test.ts runs them on its own databases'],
  [/\/token-change/, 'they need servers on a database, which test/cluster/postgres-admin.test.ts has'],
  [/hooks \w+ https:/, 'the URL is on another host; test/api/webhooks.test.ts has its own receiver'],
  [/hooks resume$/, 'it needs a paused shop, which test/api/webhooks.test.ts has'],
  [/login --url https:/, 'the URL is on another host; test/cli/operations.test.ts signs in to its own shop by URL'],
  [/--machines /, 'it needs other hosts; test/cluster/three-nodes.test.ts has three'],
  [/\bBACKUP\b/, 'test/cluster/postgres-move.test.ts runs them with a database of its own'],
  [/\/mnt\/new\/shop/, 'they move the shared shop; test/cli/restore.test.ts has its own'],
  [/\b(RESIZED|REWOUND)\b/, 'test/cluster/node-upkeep.test.ts runs them on a cluster'],
  [/restore \/mnt\/backups --list/, 'it needs nightly backups, which test/cli/going-back.test.ts has'],
  [/bazaar archive |restore .*--replace/, 'they close the shop; test/cli/replace-shop.test.ts has its own'],
  [/\bSINCE\b|all\.copy|\bbooks\b|up -d --port 0/, 'test/cli/archive.test.ts runs them on a shop with old orders'],
  [/orders --tracking |"tracking":/, 'they need orders to ship, which test/store/shipping.test.ts has'],
  [/bazaar up .*--backup-to /, 'test/cli/nightly-backups.test.ts runs it and waits for the backups'],
  [/restore s3:|--data \.\/trial/, 'they need nightly backups, which test/cli/restore-sources.test.ts has'],
  [/bazaar (kill .*--hold|start |pause |resume )/, 'they leave replicas down; test/cli/up.test.ts has its own shop'],
  [/^curl .*:8090\/(store|checkout)/, 'they need a shop on the Stripe mock, which test/store/payments.test.ts has'],
  [/take-screenshots\.ts/, 'it would overwrite the screenshots in this clone'],
  [/bazaar test\b/, 'it runs this test'],
  [/bazaar (bench|chaos)\b/, 'they use every CPU; test/cli/bench.test.ts runs shorter versions, some only in a soak'],
  [/reliability\.ts/, 'it takes 15 minutes; test/simulation/search.test.ts runs fewer of the same simulations'],
]

/** A command that follows `cd` or `export` depends on it, so it is excluded for the same reason. */
export function findExclusionReason({ line, precedingLines }: DocCommand): string | undefined {
  const lines = [line, ...precedingLines.filter(precedingLine => /^(cd|export) /.test(precedingLine))]
  return excludedCommands.find(([pattern]) => lines.some(line => pattern.test(line)))?.[1]
}

/** The test runs only the project's own commands, curl against localhost, and commands that copy or move files. */
const allowedProgramPattern =
  /^(\w+=\S+ )*(\.\/bin\/bazaar|(\.\/node_modules\/\.bin\/)?node|export|openssl rand|cp|mkdir|mv|curl .*(127\.0\.0\.1|localhost)\S*)( |$)/

/** A path outside the sandbox's directories. */
const outsidePathPattern = /[ =](\/(?!mnt\/)|~|\.\.)/

const remoteHostPattern = /:\/\/(?!127\.0\.0\.1|localhost)|\b(?!127\.0\.0\.1|0\.0\.0\.0)\d+(\.\d+){3}|\.example\b/

export function isSafeToRun(line: string): boolean {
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
  [/\$(ORDER|REPLACEMENT)\b/g, /(?<=^\{"data":\{"number":)\d+/gm],
  [/c_…/, /c_[\w-]+/g],
  [/(?<=pages\/)…/, /(?<=pages\/)[\w-]+/g],
]

const curlTimeoutExitCode = 28

/** Commands for which exit code 0 is either wrong or not enough. */
const expectedResults: [pattern: RegExp, exitCode: number, output: RegExp][] = [
  [/replay\.ts.* --bug 'leader is/, 1, /both lead in term \d/],
  [/^curl .*"quantity":99999/, 0, /"reason":"OUT_OF_STOCK"/],
  [/^curl -N --max-time /, curlTimeoutExitCode, /^event: product$/m],
  [/^curl .*8080\/orders\?/, 0, /^\{"data":\[\{"number":\d/],
  [/^curl .*8080\/orders\/\S+\/address/, 0, /^\{"data":\{.*"address":\{/],
  [/^curl .*8080\/orders/, 0, /^\{"data":\{"number":\d/],
  [/^curl .*order-1\.sock/, 0, /^\{"data":\{.*"number":1\b|"leader":"order-[23]"/],
  [/^curl .*3000\/orders/, 0, /"placed"/],
  [/^curl (?!.*4000000000000002)/, 0, /^(?!.*"error")./s],
]

/** Commands that stop the shared shop, need it stopped, or start another shop on its port run after the others. */
export function getPhase({ line, precedingLines }: DocCommand) {
  if (precedingLines.some(precedingLine => precedingLine.includes('bazaar down'))) return 'afterDown'
  return (['down', 'recover', 'up'] as const).find(name => new RegExp(`bazaar ${name}\\b`).test(line)) ?? 'whileOpen'
}

export function fillPlaceholders(line: string, earlierOutput: string): string {
  let filledLine = line
  for (const [placeholder, valuePattern] of placeholders) {
    const latestValue = earlierOutput.match(valuePattern)?.at(-1)
    filledLine = filledLine.replace(placeholder, latestValue ?? '…')
  }

  return filledLine
}

/** The expected `exitCode` is null for a command that should still be running. */
export function getExpectedResult(line: string) {
  const readyOutput = longRunningCommands.find(([pattern]) => pattern.test(line))?.[1]

  const expectedResult = expectedResults.find(([pattern]) => pattern.test(line))
  if (expectedResult !== undefined) {
    const [, exitCode, output] = expectedResult
    return { readyOutput, exitCode, output }
  }

  if (readyOutput !== undefined) return { readyOutput, exitCode: null, output: readyOutput }
  return { readyOutput, exitCode: 0, output: /^/ }
}
