import { CommandLineError, exitCodes, promptUser } from '@bazaar/cli/terminal'
import { DeployError } from '../lib/deploy/error.ts'
import { type DeployOptions, deployHelpText, parseDeployOptions } from '../lib/deploy/options.ts'

try {
  const options = parseDeployOptions(process.argv.slice(2))
  if (options.help) console.log(deployHelpText)
  else process.exitCode = await runCommand(options)
} catch (error) {
  const isUsageError = error instanceof CommandLineError
  // Expected errors are printed as their message. Any other error is a bug, and is printed with its stack trace.
  console.error(isUsageError || error instanceof DeployError ? `bazaar: ${error.message}` : error)
  process.exitCode = isUsageError ? exitCodes.usage : exitCodes.failed
}

/** Runs a deploy command. The imports are dynamic, because the AWS SDK loads slowly and `--help` doesn't need it. */
async function runCommand(options: DeployOptions): Promise<number> {
  const { loadDeployment } = await import('../lib/deploy/deployment.ts')
  const { deploy } = await import('../lib/deploy/deploy.ts')
  const { destroy } = await import('../lib/deploy/destroy.ts')
  const { backUpToSnapshot, restoreFromSnapshot } = await import('../lib/deploy/snapshots.ts')
  const { benchmarkDeployment, printInstanceLogs, printDeploymentStatus } = await import('../lib/deploy/status.ts')

  const deployment = await loadDeployment(options)
  const prompt: typeof promptUser = options.yes ? async () => null : promptUser
  const commands = {
    deploy: () => deploy(deployment, 'any', prompt),
    update: () => deploy(deployment, 'existing', prompt),
    status: () => printDeploymentStatus(deployment),
    logs: () => printInstanceLogs(deployment, options.lines),
    backup: () => backUpToSnapshot(deployment),
    restore: () => restoreFromSnapshot(deployment, options.commandArgs[0], prompt),
    bench: () => benchmarkDeployment(deployment, options.commandArgs),
    destroy: () => destroy(deployment, options),
  }

  return commands[options.command]()
}
