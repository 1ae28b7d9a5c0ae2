#!/usr/bin/env node
// `npx cdk` runs this file. Without it, npx would download an unrelated package called cdk if the tools are missing.
import { existsSync } from 'node:fs'

if (existsSync(new URL('../node_modules/aws-cdk', import.meta.url))) {
  await import('aws-cdk/bin/cdk')
} else {
  console.error('cdk: the AWS tools are not installed: run ./bin/bazaar install --aws in the repository root')
  process.exitCode = 1
}
