import { areUnitsStopped, findUnits, frontendSocketUnit, unitDirectory, unitsInstallation } from '@bazaar/cluster'
import { CommandLineError } from '@bazaar/terminal'

const { startCommand, stopCommand } = unitsInstallation
const optionAdvice = 'to change an option on AWS, run bazaar deploy on your own computer'

/** The commands that need a supervisor, and what to do instead. */
const alternatives = {
  up: `start it with: ${startCommand}\n${optionAdvice}`,
  down: `stop it with: ${stopCommand}`,
  upgrade: 'on AWS, upgrade it from your own computer with: bazaar deploy update COMMIT',
  'service install': `it needs no other service; start it with: ${startCommand}\n${optionAdvice}`,
  'service uninstall': `it has no other service; stop it with: ${stopCommand}`,
}

/** Refuses a data directory that belongs to the units of `deploy units`. Call it before changing anything. */
export async function assertNoUnits(dataDirectory: string, command: keyof typeof alternatives): Promise<void> {
  const units = await findUnits(dataDirectory)
  if (units === null) return

  const lines = [
    `systemd units run the shop in ${dataDirectory}; ${alternatives[command]}`,
    'for another shop, pass --data',
  ]
  // Someone who pastes the last line of an error must not take a running shop apart.
  if (await areUnitsStopped(dataDirectory, units)) {
    lines.push(`if you no longer need these stopped units, remove them with: ${formatRemovalCommand()}`)
  }

  throw new CommandLineError(lines.join('\n'))
}

/** Uses no braces, because Session Manager starts `sh`, which doesn't expand them. */
function formatRemovalCommand(): string {
  const services = ['order', 'catalog', 'frontend'].map(service => `bazaar-${service}-*.service`)
  const paths = ['bazaar.target', ...services, frontendSocketUnit].map(name => `${unitDirectory}/${name}`)

  return `sudo systemctl disable --now bazaar.target && sudo rm -f ${paths.join(' ')} && sudo systemctl daemon-reload`
}
