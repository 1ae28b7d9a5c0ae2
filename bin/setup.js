/**
 * `bin/bazaar setup` gets a checkout ready for the scripts in package.json, without a build. By the time this file
 * runs, the launcher has installed the dependencies.
 *
 * `--test-tools`: also installs tap and the linters.
 */
import { installOptionalTools } from '../packages/cli/src/commands/install.ts'

if (process.argv.includes('--test-tools')) installOptionalTools('test')
