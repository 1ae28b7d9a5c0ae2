import { chmodSync } from 'node:fs'
import { parseYaml } from '@redocly/openapi-core'
import { readRepoFile } from './docs/markdown.ts'
import { createTempDirectory } from './temp-directory.ts'

export interface Probe {
  readonly httpGet: { path: string; port: string }
  readonly periodSeconds: number
  readonly timeoutSeconds: number
  readonly failureThreshold: number
}

interface Container {
  readonly ports: { name: string; containerPort: number }[]
  readonly env: { name: string; value?: string; valueFrom?: { secretKeyRef: { key: string } } }[]
  readonly startupProbe: Probe
  readonly livenessProbe: Probe
  readonly readinessProbe: Probe
  readonly lifecycle: { preStop: { exec: { command: string[] } } }
  readonly resources: { limits: { memory: string } }
  readonly securityContext: {
    readOnlyRootFilesystem: boolean
    allowPrivilegeEscalation: boolean
    capabilities: { drop: string[] }
  }
  readonly volumeMounts: { mountPath: string }[]
}

interface SpreadConstraint {
  readonly topologyKey: string
  readonly labelSelector: { matchLabels: Record<string, string> }
  readonly matchLabelKeys: string[]
}

interface Pod {
  readonly enableServiceLinks: boolean
  readonly terminationGracePeriodSeconds: number
  readonly securityContext: { runAsUser: number; runAsGroup: number }
  readonly topologySpreadConstraints: SpreadConstraint[]
  readonly containers: [Container]
}

interface Deployment {
  readonly spec: { template: { metadata: { labels: Record<string, string> }; spec: Pod } }
}

export function readManifest() {
  const documents = readRepoFile('examples/kubernetes/bazaar.yaml').split(/^---$/m)
  const [deployment, service, disruptionBudget] = documents.map(document => parseYaml(document))
  const { metadata, spec: pod } = (deployment as Deployment).spec.template

  return { deployment, service, disruptionBudget, labels: metadata.labels, pod, container: pod.containers[0] }
}

export function readRestorePod() {
  return parseYaml(readRepoFile('examples/kubernetes/restore.yaml')) as Deployment['spec']['template']
}

/** Translates a pod's environment, volumes and limits to options of `podman run`. Each call creates new volumes. */
export function toPodOptions(pod: Pod, secret: Record<string, string>): string[] {
  const [{ env, volumeMounts, resources, securityContext }] = pod.containers

  return [
    ...env.map(
      ({ name, value, valueFrom }) => `--env=${name}=${valueFrom ? secret[valueFrom.secretKeyRef.key] : value}`,
    ),
    ...volumeMounts.map(({ mountPath }) => `--volume=${createEmptyDir()}:${mountPath}`),
    ...securityContext.capabilities.drop.map(capability => `--cap-drop=${capability}`),
    ...(securityContext.allowPrivilegeEscalation ? [] : ['--security-opt=no-new-privileges']),
    `--user=${pod.securityContext.runAsUser}:${pod.securityContext.runAsGroup}`,
    `--memory=${resources.limits.memory.replace(/i$/, '')}`,
    `--stop-timeout=${pod.terminationGracePeriodSeconds}`,
    `--read-only=${securityContext.readOnlyRootFilesystem}`,
    // Unlike Podman, Kubernetes adds no writable /tmp, and ignores the image's health check.
    '--read-only-tmpfs=false',
    '--no-healthcheck',
  ]
}

export async function passesProbe(url: string, { httpGet, timeoutSeconds }: Probe): Promise<boolean> {
  const signal = AbortSignal.timeout(timeoutSeconds * 1000)
  const response = await fetch(url + httpGet.path, { signal }).catch(() => null)
  return response?.ok === true
}

/** An `emptyDir` belongs to root, and every user may write to it. */
function createEmptyDir(): string {
  const directory = createTempDirectory()
  chmodSync(directory, 0o777)
  return directory
}
