import { randomInt } from 'node:crypto'
import {
  type ArgumentValues,
  CommandLineError,
  choiceOption,
  integerOption,
  listOption,
  numberOption,
  option,
  outputOption,
  refuseMeaningless,
  settingValues,
} from '@bazaar/cli/terminal'
import { shopSettings } from '@bazaar/contract'
import { seedMax } from '../bench/bench-options.ts'
import { canFailSystemCalls, type FaultKind, faultKinds, faultTargets } from './fault-injector.ts'

export type ChaosOptions = ReturnType<typeof parseChaosOptions>

const chaosDefaults = { seconds: '30', clients: '5', target: 'leader,follower,catalog,frontend' } as const

export const chaosArguments = {
  seconds: option('N', `for how many seconds to cause faults (${chaosDefaults.seconds})`),
  clients: option('N', `how many clients work at the same time (${chaosDefaults.clients})`),
  fault: option('LIST', `which faults to cause: ${faultKinds.join(', ')} (all)`),
  target: option('LIST', `which processes to disturb: ${faultTargets.join(', ')} (${chaosDefaults.target})`),
  failover: option('N', 'kill the leader N times and measure how soon the shop answers orders again'),
  database: option('URL', 'keep the orders in this PostgreSQL database, which must be empty'),
  seed: option('N', 'the seed of the random faults and orders; without this option, a new seed'),
  json: option('FILE', 'write the result as JSON; - means standard output'),
}

const secondsMax = 24 * 3_600
const clientsMax = 100
const failoversMax = 10_000

/** Parses the options of `bazaar chaos`. `canFailDisks` checks for strace, which simulates the disk faults. */
export function parseChaosOptions(
  given: Partial<ArgumentValues<typeof chaosArguments>>,
  canFailDisks = canFailSystemCalls,
) {
  const failovers = given.failover === undefined ? null : integerOption('failover', given.failover, 1, failoversMax)
  refuseMeaningless('failover', ['seconds', 'fault', 'target'], given)
  const target = failovers === null ? (given.target ?? chaosDefaults.target) : 'leader'
  const fault = failovers === null ? given.fault : 'kill'

  return {
    seconds: numberOption('seconds', given.seconds ?? chaosDefaults.seconds, 1, secondsMax),
    clients: integerOption('clients', given.clients ?? chaosDefaults.clients, 1, clientsMax),
    faults: faultOption(fault, canFailDisks, given.database !== undefined),
    targets: listOption('target', target, faultTargets.length, item => choiceOption('target', item, faultTargets)),
    /** After how many kills of the leader the run ends; null if the run ends after `seconds`. */
    failovers,
    ...settingValues({ database: shopSettings.database }, given),
    seed: given.seed === undefined ? randomInt(seedMax) : integerOption('seed', given.seed, 0, seedMax),
    jsonFile: outputOption('json', given.json),
  }
}

const diskFaults: readonly FaultKind[] = ['eio', 'enospc']

function faultOption(text: string | undefined, canFailDisks: () => boolean, isInDatabase: boolean): FaultKind[] {
  // With a database, the fault `eio` (a failing fdatasync) is impossible, because the replicas sync no files.
  const possible = faultKinds.filter(fault => fault !== 'eio' || !isInDatabase)
  if (text === undefined) return possible.filter(fault => !diskFaults.includes(fault) || canFailDisks())

  const faults = listOption('fault', text, faultKinds.length, item => choiceOption('fault', item, possible))
  const needsStrace = faults.find(fault => diskFaults.includes(fault))
  if (needsStrace === undefined || canFailDisks()) return faults

  throw new CommandLineError(
    `--fault ${needsStrace} needs strace, which is not installed or may not attach to processes here`,
  )
}
