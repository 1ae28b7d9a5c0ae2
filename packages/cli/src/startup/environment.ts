import { statSync } from 'node:fs'
import { shopSettings, toEnvVarName } from '@bazaar/contract'
import { pathExists } from '@bazaar/data-directory'
import { CommandLineError, isWithinEditDistance } from '@bazaar/terminal'

/** Variables that belong to other commands or to Kubernetes, so `bazaar up` doesn't warn about them. */
const ignoredVariablePattern = /^BAZAAR_(?:URL|TOKEN|CALLED|SOAK|STRIPE_URL|SERVICE_\w+|PORT_\w+)$/

/** Names up to this long tolerate only one typo, because two would match unrelated names such as BAZAAR_HOME. */
const shortNameLength = 'BAZAAR_HOST'.length

export function warnAboutOtherOwner(dataDirectory: string): void {
  if (process.getuid?.() !== 0 || !pathExists(dataDirectory) || statSync(dataDirectory).uid === 0) return
  console.error(
    `bazaar: ${dataDirectory} belongs to another user, who won't be able to read the files that root creates there`,
  )
}

/**
 * Warns about unknown `BAZAAR_*` variables. Throws if one looks like a typo, because silently ignoring a misspelled
 * access setting could leave the shop open to anyone.
 */
export function checkEnvironmentVariables(names: readonly string[]): void {
  const validNames = [...Object.keys(shopSettings), 'data'].map(toEnvVarName)
  const unknownNames = names.filter(
    name => name.startsWith('BAZAAR_') && !validNames.includes(name) && !ignoredVariablePattern.test(name),
  )

  for (const name of unknownNames) {
    const suggestion = validNames.find(valid =>
      isWithinEditDistance(name, valid, valid.length > shortNameLength ? 2 : 1),
    )
    if (suggestion !== undefined) throw new CommandLineError(`unknown variable ${name}; did you mean ${suggestion}?`)
  }

  if (unknownNames.length > 0) console.error(`bazaar: ignoring unknown variables: ${unknownNames.join(', ')}`)
}
