import { readFileSync } from 'node:fs'
import { MultipartBody, MultipartUserData } from 'aws-cdk-lib/aws-ec2'
import type { StackSettings } from './settings.ts'

/** A cloud-init config that runs the setup script at every boot, because a new commit is deployed by rebooting. */
const everyBoot = `#cloud-config
cloud_final_modules:
- [scripts-user, always]
`

/** The front-end's port when the shop has a domain. Caddy, the HTTPS reverse proxy, then has the public ports. */
const portBehindCaddy = 8080

/** The settings and the script `user-data.sh` as a MIME message, which cloud-init can read. */
export function renderUserData(settings: StackSettings, signalUrl: string): string {
  const variables = {
    REPOSITORY: settings.repository,
    REPOSITORY_KEY: settings.repositoryKey ?? '',
    COMMIT: settings.commit,
    REGISTRY: settings.registry,
    PORT: settings.domain === null ? settings.port : portBehindCaddy,
    DOMAIN: settings.domain ?? '',
    CACHE: settings.cache,
    REPLICAS: settings.replicas,
    RESTOCK: settings.restock ?? '',
    DATABASE: settings.database ?? '',
    OWNERS_TOKEN: settings.adminToken ?? '',
    SIGNAL_URL: signalUrl,
  }

  const assign = (word: string, values: object): string[] =>
    Object.entries(values).map(([name, value]) => `${word} ${name}='${String(value).replaceAll("'", `'\\''`)}'`)
  const assignments = [...assign('readonly', variables), ...assign('export', settings.variables)]

  // The script's comments are left out, because EC2 accepts at most 16 KB.
  const script = readFileSync(new URL('user-data.sh', import.meta.url), 'utf8').replaceAll(
    /^ *# (?!shellcheck).*\n/gm,
    '',
  )
  const message = new MultipartUserData()
  const parts = { 'cloud-config': everyBoot, 'x-shellscript': ['#!/bin/bash', ...assignments, script].join('\n') }

  for (const [type, body] of Object.entries(parts)) {
    message.addPart(MultipartBody.fromRawBody({ contentType: `text/${type}; charset="utf-8"`, body }))
  }

  return message.render()
}
