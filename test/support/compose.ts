import { join } from 'node:path'
import { repoRoot, run } from './exec.ts'

export interface ComposeService {
  readonly image?: string
  /** A variable that Compose doesn't pass on is null. */
  readonly environment: Record<string, string | null>
  readonly networks: Record<string, unknown>
  readonly volumes: { source: string; target: string }[]
  readonly ports?: { published: string; protocol: string }[]
  readonly read_only?: boolean
  readonly mem_limit?: string
}

export interface ComposeProject {
  readonly services: Record<string, ComposeService>
  readonly networks: Record<string, { ipam: { config?: { subnet: string }[] } }>
  readonly configs?: Record<string, { content: string }>
}

/** Has Docker Compose validate `compose.yaml`, and returns what `up` would start for these variables and services. */
export async function resolveCompose(
  variables: Record<string, string>,
  ...services: string[]
): Promise<ComposeProject> {
  const options = ['--file', join(repoRoot, 'compose.yaml'), '--env-file', '/dev/null']
  const env = { PATH: process.env.PATH, ...variables }
  const json = await run('docker-compose', [...options, 'config', '--format', 'json', ...services], { env })

  // The output is a compose file again, so its dollar signs are still escaped.
  return JSON.parse(json.replaceAll('$$', '$'))
}

/** Translates a service's environment, volumes and limits to options of `podman run`. */
export function toRunOptions({ environment, volumes, read_only, mem_limit = '0' }: ComposeService): string[] {
  return [
    ...Object.entries(environment).flatMap(([name, value]) => (value === null ? [] : `--env=${name}=${value}`)),
    ...volumes.map(({ source, target }) => `--volume=${source}:${target}`),
    `--memory=${mem_limit}`,
    `--read-only=${read_only === true}`,
    // Unlike Podman, Docker gives a read-only container no writable /tmp.
    '--read-only-tmpfs=false',
  ]
}
