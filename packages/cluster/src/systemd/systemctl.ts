/** The only module that runs `systemctl`. */
import { spawnSync } from 'node:child_process'
import { ClusterError } from '../base/errors.ts'

/** Throws `WRONG_STATE` with systemctl's message if the command fails. */
export function runSystemctl(...args: string[]): void {
  // For a user other than root, systemctl asks for a password only if its standard input is the terminal.
  const { status, stderr, error } = spawnSync('systemctl', args, {
    encoding: 'utf8',
    stdio: ['inherit', 'ignore', 'pipe'],
  })
  if (status === 0) return

  throw new ClusterError('WRONG_STATE', `systemctl ${args.join(' ')} failed: ${error?.message ?? stderr.trim()}`)
}

/** Reads one property of a unit. Returns an empty string if systemd is missing or doesn't respond. */
export function readUnitProperty(unit: string, property: string): string {
  return show(`--property=${property}`, '--value', unit)
}

/** Reads properties of several units at once, in their order. They're undefined if systemd doesn't respond. */
export function readUnitProperties<Property extends string>(
  units: readonly string[],
  properties: readonly Property[],
): Partial<Record<Property, string>>[] {
  const blocks = show(`--property=${properties.join(',')}`, ...units).split('\n\n')

  return units.map((_, index) => {
    const assignments = (blocks[index] ?? '').matchAll(/^(\w+)=(.*)$/gm)
    return Object.fromEntries(Array.from(assignments, ([, name, value]) => [name, value]))
  })
}

function show(...args: string[]): string {
  const { stdout } = spawnSync('systemctl', ['show', ...args], { encoding: 'utf8' })
  return stdout?.trim() ?? ''
}
