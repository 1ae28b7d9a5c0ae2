import { randomInt } from 'node:crypto'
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
} from '@bazaar/cli/terminal'
import { shopSettings } from '@bazaar/contract'
import { maxSeed } from '../bench/bench-options.ts'
import { canInjectSyscallErrors, type FaultKind, faultKinds, faultTargets } from './fault-injector.ts'

export type ChaosOptions = ReturnType<typeof parseChaosOptions>

const chaosDefaults = { seconds: '30', clients: '5', target: 'leader,follower,catalog,frontend' } as const

export const chaosArguments = {
  seconds: stringOption('N', `for how many seconds to cause faults (${chaosDefaults.seconds})`),
  clients: stringOption('N', `how many clients work at the same time (${chaosDefaults.clients})`),
  fault: stringOption('LIST', `which faults to cause: ${faultKinds.join(', ')} (all)`),
  target: stringOption('LIST', `which processes to disturb: ${faultTargets.join(', ')} (${chaosDefaults.target})`),
  failover: stringOption('N', 'kill the leader N times and measure how soon the shop answers orders again'),
  database: stringOption('URL', 'keep the orders in this PostgreSQL database, which must be empty'),
  seed: stringOption('N', 'the seed of the random faults and orders; without this option, a new seed'),
  json: stringOption('FILE', 'write the result as JSON; - means standard output'),
}

const secondsMax = 24 * 3_600
const clientsMax = 100
const failoversMax = 10_000

/** Parses the options of `bazaar chaos`. `canFailDisks` checks for strace, which simulates the disk faults. */
export function parseChaosOptions(
  given: Partial<ArgumentValues<typeof chaosArguments>>,
  canFailDisks = canInjectSyscallErrors,
) {
  const failovers =
    given.failover === undefined ? null : parseIntegerOption('failover', given.failover, 1, failoversMax)
  rejectConflictingOptions('failover', ['seconds', 'fault', 'target'], given)
  const target = failovers === null ? (given.target ?? chaosDefaults.target) : 'leader'
  const fault = failovers === null ? given.fault : 'kill'

  return {
    seconds: parseNumberOption('seconds', given.seconds ?? chaosDefaults.seconds, 1, secondsMax),
    clients: parseIntegerOption('clients', given.clients ?? chaosDefaults.clients, 1, clientsMax),
    faults: faultOption(fault, canFailDisks, given.database !== undefined),
    targets: parseListOption('target', target, faultTargets.length, item =>
      parseChoiceOption('target', item, faultTargets),
    ),
    /** After how many kills of the leader the run ends; null if the run ends after `seconds`. */
    failovers,
    ...parseSettingOptions({ database: shopSettings.database }, given),
    seed: given.seed === undefined ? randomInt(maxSeed) : parseIntegerOption('seed', given.seed, 0, maxSeed),
    jsonFile: resolveOutputPath('json', given.json),
  }
}

const diskFaults: readonly FaultKind[] = ['eio', 'enospc']

function faultOption(text: string | undefined, canFailDisks: () => boolean, isInDatabase: boolean): FaultKind[] {
  // With a database, the fault `eio` (a failing fdatasync) is impossible, because the replicas sync no files.
  const possible = faultKinds.filter(fault => fault !== 'eio' || !isInDatabase)
  if (text === undefined) return possible.filter(fault => !diskFaults.includes(fault) || canFailDisks())

  const faults = parseListOption('fault', text, faultKinds.length, item => parseChoiceOption('fault', item, possible))
  const needsStrace = faults.find(fault => diskFaults.includes(fault))
  if (needsStrace === undefined || canFailDisks()) return faults

  throw new CommandLineError(
    `--fault ${needsStrace} needs strace, which is not installed or may not attach to processes here`,
  )
}
