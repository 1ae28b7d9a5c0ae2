import { shellQuote } from '@bazaar/contract'
import { CommandLineError, defineCommand, formatErrorForTerminal, runCommand, stringOption } from '@bazaar/terminal'

/** `restore` ends a line with each choice, which is a location and perhaps a time. */
const choicePattern = /(?<= {2})'?s3:\/\/\S+(?: --until \S+)?$/gm
const choiceAdvicePattern = /Run the same command with( one of these)?(?: \w+)?/

const requiredOption = (valueHint: string, description: string) =>
  ({ type: 'string', required: true, valueHint, description }) as const

export const deployRestoreVolumeCommand = defineCommand({
  meta: {
    name: 'deploy restore-volume',
    description: "Restore a backup onto an EC2 instance's new volume. The instance's installer runs this.",
  },
  args: {
    source: { type: 'positional', description: 's3://BUCKET, or a folder or backup in it' },
    until: stringOption('TIME', 'leave out the changes after this time'),
    data: requiredOption('DIR', 'data directory'),
    replicas: requiredOption('N', 'number of order replicas'),
    deployOptions: requiredOption('OPTIONS', 'options with which bazaar deploy finds this stack and commit'),
  },
  async run({ args: { source, until, data, replicas, deployOptions } }) {
    const { restoreCommand } = await import('./restore.ts')
    const requested = until === undefined ? [source] : [source, '--until', until]

    try {
      await runCommand(restoreCommand, [...requested, '--data', data, '--replicas', replicas])
    } catch (error) {
      throw new CommandLineError(explainFailedRestore(formatErrorForTerminal(error), requested, deployOptions))
    }
  },
})

/** The instance is deleted with the failed deployment, so the choices in a restore's error become `deploy` commands. */
export function explainFailedRestore(message: string, requested: readonly string[], deployOptions: string): string {
  const formatCommand = (choice: string) => `bazaar deploy restore ${choice} ${deployOptions}`

  const withCommands = message.replace(choicePattern, formatCommand)
  if (withCommands !== message) return withCommands.replace(choiceAdvicePattern, 'In your clone, run$1')

  const retryCommand = formatCommand(requested.map(shellQuote).join(' '))
  return `${message}\nOnce that is fixed, run this in your clone:\n  ${retryCommand}`
}
