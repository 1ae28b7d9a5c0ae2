import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { repositoryRoot } from './mock-aws.ts'

/** Moves the instance's paths in a script into a directory, so that the script can run on this computer. */
export function relocate(script: string, home: string): string {
  return script
    .replaceAll('/opt/bazaar', `${home}/opt`)
    .replaceAll('/var/lib/bazaar', `${home}/data`)
    .replaceAll('/var/cache/bazaar/pnpm', `${home}/store`)
    .replaceAll(/\/(?:var\/log|usr\/local\/bin|run|etc)\//g, `${home}/`)
    .replace('HOME=/root', `HOME=${home}`)
}

/** Copies the installer to `directory`, with its paths moved into `home`. */
export function copyInstaller(directory: string, home: string): void {
  cpSync(join(repositoryRoot, 'infra/instance'), directory, { recursive: true })
  for (const name of readdirSync(directory).filter(name => name.endsWith('.sh'))) {
    const file = join(directory, name)
    writeFileSync(file, relocate(readFileSync(file, 'utf8'), home))
  }
}
