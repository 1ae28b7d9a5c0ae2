import { askPerson, CommandLineError, exitStatus } from '@bazaar/cli/terminal'
import { DeployError } from '../lib/deploy/error.ts'
import { type DeployOptions, helpText, readOptions } from '../lib/deploy/options.ts'

try {
  const options = readOptions(process.argv.slice(2))
  if (options.help) console.log(helpText)
  else process.exitCode = await run(options)
} catch (error) {
  const isUsage = error instanceof CommandLineError
  // Expected errors are printed as their message. Any other error is a bug, and is printed with its stack trace.
  console.error(isUsage || error instanceof DeployError ? `bazaar: ${error.message}` : error)
  process.exitCode = isUsage ? exitStatus.usage : exitStatus.failed
}

/** Runs a deploy command. The imports are dynamic, because the AWS SDK loads slowly and `--help` does not need it. */
async function run(options: DeployOptions): Promise<number> {
  const { deploymentOf } = await import('../lib/deploy/deployment.ts')
  const { deploy } = await import('../lib/deploy/deploy.ts')
  const { destroy } = await import('../lib/deploy/destroy.ts')
  const { backup, restore } = await import('../lib/deploy/snapshots.ts')
  const { bench, logs, status } = await import('../lib/deploy/status.ts')
  const deployment = await deploymentOf(options)
  const ask: typeof askPerson = options.yes ? async () => null : askPerson
  const commands = {
    deploy: () => deploy(deployment, 'any', ask),
    update: () => deploy(deployment, 'existing', ask),
    status: () => status(deployment),
    logs: () => logs(deployment, options.lines),
    backup: () => backup(deployment),
    restore: () => restore(deployment, options.words[0], ask),
    bench: () => bench(deployment, options.words),
    destroy: () => destroy(deployment, options),
  }

  return commands[options.command]()
}
