import { findUnits, unitDirectory, unitsInstallation } from '@bazaar/cluster'
import { CommandLineError } from '@bazaar/terminal'

const { startCommand, stopCommand } = unitsInstallation
const optionAdvice = 'to change an option on AWS, run bazaar deploy on your own computer'

/** The commands that need a supervisor, and what to do instead. */
const alternatives = {
  up: `start it with: ${startCommand}\n${optionAdvice}`,
  down: `stop it with: ${stopCommand}`,
  upgrade: 'on AWS, upgrade it from your own computer with: bazaar deploy update COMMIT',
  'service install': `it needs no other service; start it with: ${startCommand}\n${optionAdvice}`,
}

/** Refuses a data directory that belongs to the units of `deploy units`. Call it before changing anything. */
export async function assertNoUnits(dataDirectory: string, command: keyof typeof alternatives): Promise<void> {
  if ((await findUnits(dataDirectory)) === null) return

  const removal = `sudo systemctl disable --now bazaar.target && sudo rm ${unitDirectory}/bazaar{.target,-{order,catalog,frontend}-*.service}`
  throw new CommandLineError(
    `systemd units run the shop in ${dataDirectory}; ${alternatives[command]}\n` +
      `for another shop, pass --data; if these units are unused, remove them with: ${removal}`,
  )
}
