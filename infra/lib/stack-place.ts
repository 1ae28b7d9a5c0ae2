/** A stack in a region. The region is undefined if it's unknown. */
export interface StackPlace {
  stackName: string
  region: string | undefined
}

/** Returns a `bazaar deploy` command that names the stack. Without that, it would go to the clone's default one. */
export function formatStackCommand({ stackName, region }: StackPlace, ...args: string[]): string {
  const regionArgs = region === undefined ? [] : ['--region', region]
  return ['bazaar deploy', ...args, ...regionArgs, '--stack', stackName].join(' ')
}
