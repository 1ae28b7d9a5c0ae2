import { execFileSync } from 'node:child_process'
import { existsSync, writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { listReplicaDirectories } from '@bazaar/cluster'
import { maxPort } from '@bazaar/contract'
import { renderServiceUnit, serviceEnvironmentFile } from '../systemd/service-unit.ts'
import { booleanOption, CommandLineError, defineCommand, stringOption } from '../terminal/command.ts'
import { dataOption, parseIntegerOption, resolveDataDirectory } from '../terminal/options.ts'

const unitPath = '/etc/systemd/system/bazaar.service'

export const serviceCommand = defineCommand({
  meta: {
    name: 'service',
    description:
      'Install a systemd service that starts the shop now and at boot.\n' +
      `Requires root. Set other bazaar up options as variables in ${serviceEnvironmentFile},\n` +
      'for example BAZAAR_CURRENCY=EUR.',
  },
  args: {
    action: { type: 'positional', description: 'install' },
    ...dataOption,
    port: stringOption('N', 'TCP port; use 443 if you have a TLS certificate', '8080'),
    host: stringOption('ADDRESS', 'IP address to listen on', '127.0.0.1'),
    user: stringOption('USER', 'user to run the shop as (default: the user who ran sudo)'),
    print: booleanOption('print the systemd unit instead of installing it'),
  },
  run({ args }) {
    if (args.action !== 'install') throw new CommandLineError(`unknown action "${args.action}"; expected install`)

    const user = args.user ?? process.env.SUDO_USER ?? userInfo().username
    const port = parseIntegerOption('port', args.port, 1, maxPort)
    const dataDirectory = resolveDataDirectory(args.data)
    const unitText = renderServiceUnit({ user, port, host: args.host, dataDirectory })

    if (args.print) process.stdout.write(unitText)
    else installService(unitText, dataDirectory, user)
  },
})

function installService(unitText: string, dataDirectory: string, user: string): void {
  if (!existsSync('/run/systemd/system')) throw new CommandLineError("this server doesn't run systemd")

  // The service's user must own the shop's files, even if root or another user created them.
  execFileSync('install', ['--directory', '--mode=700', `--owner=${user}`, dataDirectory])
  if (listReplicaDirectories(dataDirectory).length > 0) execFileSync('chown', ['-R', `${user}:`, `${dataDirectory}/`])

  // Only root may read the environment file, because it may contain a database password.
  if (!existsSync(serviceEnvironmentFile)) writeFileSync(serviceEnvironmentFile, '', { mode: 0o600 })
  writeFileSync(unitPath, unitText)

  execFileSync('systemctl', ['daemon-reload'])
  execFileSync('systemctl', ['enable', '--quiet', 'bazaar'])
  execFileSync('systemctl', ['restart', 'bazaar'], { stdio: 'inherit' })
  console.log('the shop is running as bazaar.service; view its logs with: journalctl -u bazaar')
}
