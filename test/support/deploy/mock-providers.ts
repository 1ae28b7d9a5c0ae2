// Runs what a seller's own server talks to: the Stripe mock, an S3 server, and an npm registry that has only pnpm. It
// prints their addresses as a line of JSON, and exits when its standard input closes. Run it in its own network
// namespace, from which nothing else can be reached:
//
// unshare --net node mock-providers.ts ARCHIVES_DIR
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { globSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { StripeServer } from '../mocks/stripe-api/stripe-server.ts'
import { S3Server } from '../s3-server.ts'

export interface Providers {
  stripeUrl: string
  registryUrl: string
  bucket: S3Server['settings']
}

async function startRegistry(archivesDirectory: string): Promise<string> {
  const packages = globSync('pnpm-*.tgz', { cwd: archivesDirectory }).map(file => {
    const path = join(archivesDirectory, file)
    const manifest = JSON.parse(execFileSync('tar', ['-xzOf', path, 'package/package.json'], { encoding: 'utf8' }))
    return { file, path, manifest }
  })

  const server = createServer(({ url, headers }, response) => {
    const name = decodeURIComponent(url.slice(1))
    const archive = packages.find(({ file }) => file === name)
    const versions = packages
      .filter(({ manifest }) => manifest.name === name)
      .map(({ file, manifest }) => [
        manifest.version,
        { ...manifest, dist: { tarball: `http://${headers.host}/${file}` } },
      ])

    if (archive !== undefined) response.end(readFileSync(archive.path))
    else if (versions.length === 0) response.writeHead(404).end()
    else response.end(JSON.stringify({ name, 'dist-tags': {}, versions: Object.fromEntries(versions) }))
  })

  await once(server.listen(0, '127.0.0.1'), 'listening')
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

execFileSync('ip', ['link', 'set', 'lo', 'up'])

const [archivesDirectory = ''] = process.argv.slice(2)
const [stripe, s3, registryUrl] = await Promise.all([
  StripeServer.start(),
  S3Server.start(),
  startRegistry(archivesDirectory),
])

process.stdin.resume().once('close', () => s3.stop().finally(() => process.exit()))
console.log(JSON.stringify({ stripeUrl: stripe.url, registryUrl, bucket: s3.settings }))
