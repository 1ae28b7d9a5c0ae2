import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  assertStorageMatches,
  buildTopology,
  defaultSettings,
  getOrCreateAdminToken,
  getServiceName,
  type ProcessSpec,
  resolveOrderAccess,
} from '@bazaar/cluster'
import { shopSettings } from '@bazaar/contract'
import { writeFileAtomic } from '@bazaar/data-directory'
import {
  createSettingOptions,
  defineCommand,
  parseSettingOptions,
  stringOption,
  validateReplicaCount,
} from '../terminal/index.ts'

/** The settings of a shop that has a machine to itself. Its usual port is 80. */
const settings = { ...shopSettings, port: { ...shopSettings.port, help: 'TCP port (80)', defaultValue: 80 } }

export const deployUnitsCommand = defineCommand({
  meta: { name: 'deploy units', description: 'Writes a systemd unit for each process; prints those that changed.' },
  args: {
    to: stringOption('FOLDER', 'where units go', '/etc/systemd/system'),
    data: stringOption('FOLDER', 'absolute path of the data', '/var/lib/bazaar'),
    user: stringOption('USER', 'who the processes run as', 'bazaar'),
    secrets: stringOption(
      'FILE',
      'where the address of the database goes; only root can read it',
      '/etc/bazaar-secrets',
    ),
    ...createSettingOptions(settings),
  },
  async run({ args }) {
    const { to, data, user, secrets } = args
    const given = parseSettingOptions(settings, args)
    validateReplicaCount(given.replicas, data)
    assertStorageMatches(data, given.database !== '')

    // Creates the file with the owner's token, which the front-end reads.
    await getOrCreateAdminToken(data)
    const orders = await resolveOrderAccess(data, given.orders)
    const processes = buildTopology({ ...defaultSettings, ...given, orders, host: '0.0.0.0', products: null }, data)
    const address = `BAZAAR_DATABASE="${given.database.replace(/["\\$`]/g, '\\$&')}"\n`
    const isNewAddress = given.database !== '' && (await writeIfOther(secrets, address, 0o600))

    for (const { name, text } of renderUnitFiles(processes, {
      dataDirectory: data,
      user,
      secretsPath: secrets,
      nodePath: process.execPath,
    })) {
      if ((await writeIfOther(join(to, name), text, 0o644)) || (isNewAddress && text.includes(secrets))) {
        console.log(name)
      }
    }
  },
})

async function writeIfOther(path: string, text: string, mode: number): Promise<boolean> {
  if (existsSync(path) && readFileSync(path, 'utf8') === text) return false
  await writeFileAtomic(path, text, mode)
  return true
}

export interface SystemdUnitOptions {
  dataDirectory: string
  user: string
  nodePath: string
  secretsPath?: string
}

const firstUnprivilegedPort = 1024

/**
 * systemd's memory limits for each process: above `high` it is throttled, above `max` it is killed and restarted. On a
 * t2.micro they are about 170 and 220 MiB. An idle process uses 60 to 80 MiB, a replica 12 MiB more per million orders.
 */
const usualMemory = { high: '18%', max: '23%' }

/** The front-end needs more memory, because it may have 10,000 connections with 17 KB each. */
const frontendMemory = { high: '28%', max: '33%' }
const target = 'bazaar.target'

/** The systemd units of a shop. Everybody may read their files, so they must not contain a secret. */
export function renderUnitFiles(
  processes: readonly ProcessSpec[],
  options: SystemdUnitOptions,
): { name: string; text: string }[] {
  const units = processes.map(process => ({
    name: `bazaar-${process.name}.service`,
    text: serviceText(process, options),
  }))
  const text = `[Unit]
Description=Bazaar: all its processes
Wants=${units.map(({ name }) => name).join(' ')}

[Install]
WantedBy=multi-user.target
`

  return [{ name: target, text }, ...units]
}

function serviceText({ name, entry, env }: ProcessSpec, options: SystemdUnitOptions): string {
  const { dataDirectory, user, nodePath, secretsPath } = options
  const { BAZAAR_DATABASE: database, ...open } = env
  const variables = Object.entries(open).map(([key, value]) => `Environment="${key}=${value}"`)
  if (database) variables.push(`EnvironmentFile=${secretsPath}`)
  const memory = getServiceName(name) === 'frontend' ? frontendMemory : usualMemory

  return `[Unit]
Description=Bazaar: ${name}
PartOf=${target}
After=network.target
# Without the data volume, the process must not write into the empty folder.
RequiresMountsFor=${dataDirectory}
ConditionPathIsMountPoint=${dataDirectory}
# Restart the process however often it dies.
StartLimitIntervalSec=0

[Service]
Type=exec
ExecStart=${nodePath} ${entry}
${variables.join('\n')}
User=${user}
WorkingDirectory=${dataDirectory}
Restart=always
RestartSec=200ms
TimeoutStopSec=10s
# \`bazaar deploy logs\` shows the console of the machine, even if nobody can log in there.
StandardOutput=journal+console
StandardError=journal+console
SyslogIdentifier=bazaar-${name}
LimitNOFILE=65536
MemoryHigh=${memory.high}
MemoryMax=${memory.max}
TasksMax=64
${networkOf(env)}
${hardeningDirectives}
ReadWritePaths=${dataDirectory}
`
}

/** A systemd unit's network rules. Only the front-end and database clients may use the network. AWS's metadata IP is blocked. */
function networkOf(env: Record<string, string>): string {
  const port = env.BAZAAR_PORT
  if (port === undefined && !env.BAZAAR_DATABASE) {
    return 'PrivateNetwork=yes\nRestrictAddressFamilies=AF_UNIX\nCapabilityBoundingSet='
  }

  // AF_NETLINK is allowed because Node uses it to find the addresses of the machine.
  return `RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK
IPAddressDeny=169.254.169.254
${renderCapabilityDirectives(Number(port ?? firstUnprivilegedPort))}`
}

export function renderCapabilityDirectives(port: number): string {
  const capability = port < firstUnprivilegedPort ? 'CAP_NET_BIND_SERVICE' : ''
  return `CapabilityBoundingSet=${capability}\nAmbientCapabilities=${capability}`
}

/** systemd's sandbox settings. MemoryDenyWriteExecute is left out, because Node cannot run with it. */
export const hardeningDirectives = `NoNewPrivileges=yes
ProtectSystem=strict
ProtectHome=yes
PrivateTmp=yes
PrivateDevices=yes
ProtectClock=yes
ProtectControlGroups=yes
ProtectHostname=yes
ProtectKernelLogs=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
ProtectProc=invisible
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
LockPersonality=yes
RemoveIPC=yes
UMask=0077
SystemCallArchitectures=native
SystemCallFilter=@system-service
SystemCallFilter=~@privileged @resources
SystemCallErrorNumber=EPERM`
