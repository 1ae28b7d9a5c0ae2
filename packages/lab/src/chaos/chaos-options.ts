import { randomInt } from 'node:crypto'
import { shopSettings } from '@bazaar/contract'
import {
  type ArgumentValues,
  CommandLineError,
  parseChoiceOption,
  parseIntegerOption,
  parseListOption,
  parseNumberOption,
  parseSettingOptions,
  rejectConflictingOptions,
  resolveOutputPath,
  stringOption,
} from '@bazaar/terminal'
import { maxSeed } from '../bench/bench-options.ts'
import { canInjectSyscallErrors, type FaultKind, faultKinds, faultTargets } from './fault-injector.ts'

export type ChaosOptions = ReturnType<typeof parseChaosOptions>

const chaosDefaults = { seconds: '30', clients: '5', target: 'leader,follower,catalog,frontend' } as const

export const chaosArguments = {
  seconds: stringOption('N', `seconds to inject faults for (${chaosDefaults.seconds})`),
  clients: stringOption('N', `number of concurrent clients (${chaosDefaults.clients})`),
  fault: stringOption('LIST', `faults to inject: ${faultKinds.join(', ')} (all)`),
  target: stringOption('LIST', `processes to target: ${faultTargets.join(', ')} (${chaosDefaults.target})`),
  failover: stringOption('N', 'kill the leader N times and measure how soon the shop accepts orders again'),
  database: stringOption('URL', 'store the orders in this PostgreSQL database, which must be empty'),
  seed: stringOption('N', 'random seed for faults and orders; a new one is chosen by default'),
  json: stringOption('FILE', 'write the results as JSON; use - for standard output'),
}

const maxSeconds = 24 * 3_600
const maxClients = 100
const maxFailovers = 10_000

/** Parses the options of `bazaar chaos`. `canInjectDiskFaults` checks for strace, which simulates the disk faults. */
export function parseChaosOptions(
  args: Partial<ArgumentValues<typeof chaosArguments>>,
  canInjectDiskFaults = canInjectSyscallErrors,
) {
  const failovers = args.failover === undefined ? null : parseIntegerOption('failover', args.failover, 1, maxFailovers)
  rejectConflictingOptions('failover', ['seconds', 'fault', 'target'], args)
  const target = failovers === null ? (args.target ?? chaosDefaults.target) : 'leader'
  const fault = failovers === null ? args.fault : 'kill'

  return {
    seconds: parseNumberOption('seconds', args.seconds ?? chaosDefaults.seconds, 1, maxSeconds),
    clients: parseIntegerOption('clients', args.clients ?? chaosDefaults.clients, 1, maxClients),
    faults: parseFaults(fault, canInjectDiskFaults, args.database !== undefined),
    targets: parseListOption('target', target, faultTargets.length, item =>
      parseChoiceOption('target', item, faultTargets),
    ),
    /** The number of leader kills after which the run ends, or null if it ends after `seconds`. */
    failovers,
    ...parseSettingOptions({ database: shopSettings.database }, args),
    seed: args.seed === undefined ? randomInt(maxSeed) : parseIntegerOption('seed', args.seed, 0, maxSeed),
    jsonFile: resolveOutputPath('json', args.json),
  }
}

const diskFaults: readonly FaultKind[] = ['eio', 'enospc']

function parseFaults(text: string | undefined, canInjectDiskFaults: () => boolean, usesDatabase: boolean): FaultKind[] {
  // With a database, the replicas don't sync any files, so `eio` (a failing fdatasync) can't happen.
  const possible = faultKinds.filter(fault => fault !== 'eio' || !usesDatabase)
  if (text === undefined) return possible.filter(fault => !diskFaults.includes(fault) || canInjectDiskFaults())

  const faults = parseListOption('fault', text, faultKinds.length, item => parseChoiceOption('fault', item, possible))
  const diskFault = faults.find(fault => diskFaults.includes(fault))
  if (diskFault === undefined || canInjectDiskFaults()) return faults

  throw new CommandLineError(
    `--fault ${diskFault} needs strace, which isn't installed or isn't allowed to attach to processes here`,
  )
}
