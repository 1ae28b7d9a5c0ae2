import { runDeployCommand } from '../lib/deploy/command.ts'

process.exitCode = await runDeployCommand(process.argv.slice(2))
