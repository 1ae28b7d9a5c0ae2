/** Lets commands find the shop of the installed service, so that none of them advises starting a second one. */
import { accessSync, constants } from 'node:fs'
import { resolve } from 'node:path'
import {
  bazaarCommand,
  ClusterError,
  formatShopCommand,
  listReplicaDirectories,
  readDeployedUnits,
  readIfPermitted,
} from '@bazaar/cluster'
import { type CommandDefinition, CommandLineError, dataOption } from '@bazaar/terminal'
import { parseEnvironmentFile, serviceEnvironmentFile } from './environment-file.ts'
import { readInstalledUnit } from './service-unit.ts'

/** Wraps a command that acts on an existing shop. Without `--data` or a shop in ./data, it uses the service's shop. */
export function withServiceShop(command: CommandDefinition, argv: readonly string[]): CommandDefinition {
  if (command.args.data !== dataOption.data) return command

  return {
    ...command,
    async run({ args }) {
      // With --url, the command is for another shop, which must not get this one's token.
      if (command.args.url?.type === 'string' && args.url !== undefined) return command.run({ args })

      const requested = resolve(args.data as string)
      if (readDeployedUnits(requested) !== null) assertPermitted(requested, command.meta.name)

      const serviceDirectory = readInstalledUnit()?.dataDirectory
      if (serviceDirectory === undefined) return command.run({ args })

      const isDefault = !process.env[dataOption.data.variable] && !argv.some(arg => /^--data(?:=|$)/.test(arg))
      const isRedirected = isDefault && requested !== serviceDirectory && !hasShop(requested)
      const isService = isRedirected || requested === serviceDirectory

      if (isService) prepareForServiceShop(serviceDirectory, command.meta.name)
      if (isRedirected) console.error(`bazaar: using the shop of bazaar.service in ${serviceDirectory}`)

      try {
        await command.run({ args: isRedirected ? { ...args, data: serviceDirectory } : args })
      } catch (error) {
        if (!(error instanceof ClusterError) || error.reason !== 'NOT_RUNNING') throw error
        if (isService || !isDefault) throw error

        const advice = `for the shop of bazaar.service, run: ${formatShopCommand(serviceDirectory, command.meta.name)}`
        throw new ClusterError('NOT_RUNNING', `no shop is running in ${requested}; ${advice}`)
      }
    },
  }
}

function hasShop(directory: string): boolean {
  return !isForbidden(directory) && listReplicaDirectories(directory).length > 0
}

function isForbidden(directory: string): boolean {
  try {
    accessSync(directory, constants.R_OK | constants.X_OK)
    return false
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EACCES'
  }
}

function assertPermitted(directory: string, commandName: string): void {
  if (!isForbidden(directory)) return
  throw new CommandLineError(
    `the shop in ${directory} belongs to another user; use sudo ${bazaarCommand} ${commandName}`,
  )
}

function prepareForServiceShop(directory: string, commandName: string): void {
  assertPermitted(directory, commandName)

  const { ADMIN_TOKEN: token } = parseEnvironmentFile(readIfPermitted(serviceEnvironmentFile))
  if (token) process.env.ADMIN_TOKEN ||= token
}
