#!/usr/bin/env node
// `npx cdk` runs this file. Without it, npx would download an unrelated package called cdk if the tools are missing.
import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { fileURLToPath } from 'node:url'

const resolvePath = path => fileURLToPath(new URL(path, import.meta.url))

if (existsSync(resolvePath('../node_modules/aws-cdk'))) {
  const hasOutputsFile = process.argv.some(arg => /^(-O|--outputs-?file)/i.test(arg))
  if (process.argv[2] === 'deploy' && !hasOutputsFile) printSignInLinkOnExit()

  await import('aws-cdk/bin/cdk')
} else {
  console.error('cdk: the AWS tools are not installed: run ./bin/bazaar install --aws in the repository root')
  process.exitCode = 1
}

/** The link needs the shop's address, which is known only after the CDK app has exited. */
function printSignInLinkOnExit() {
  const directory = mkdtempSync(join(tmpdir(), 'bazaar-outputs-'))
  const outputsFile = join(directory, 'outputs.json')
  process.argv.splice(3, 0, `--outputs-file=${outputsFile}`)

  process.on('exit', status => {
    // Like cdk.json, prefer the project's Node, because the user's may be too old to run TypeScript.
    const env = { ...process.env, PATH: [resolvePath('../../node_modules/.bin'), process.env.PATH].join(delimiter) }
    if (status === 0 && existsSync(outputsFile)) {
      spawnSync('node', [resolvePath('print-sign-in.ts'), outputsFile], { env, stdio: 'inherit' })
    }

    rmSync(directory, { recursive: true, force: true })
  })
}
