import { join } from 'node:path'
import { lowerProcessPriority, writeBackup } from '@bazaar/backup'
import { OrderClient } from '@bazaar/client'
import { ClusterError, explainStoppedShop, listReplicaDirectories, readStoredReplicaCount } from '@bazaar/cluster'
import { BazaarError, getProcessNames, shellQuote } from '@bazaar/contract'
import { hasListener, lastBackupFile, pathExists, socketPath, writeFileAtomic } from '@bazaar/data-directory'
import {
  booleanOption,
  CommandLineError,
  dataOption,
  defineCommand,
  enterDataDirectory,
  progress,
  resolveOutputPath,
  writeOutputAtomically,
} from '@bazaar/terminal'
import { OverwriteGuard } from './backup-overwrite-guard.ts'

export const backupCommand = defineCommand({
  meta: {
    name: 'backup',
    description:
      "Back up a running shop's orders, products, online store, tokens, and webhooks\nto one file. " +
      "Secrets are encrypted with the owner's token, so save that apart\nfrom the backup.",
  },
  args: {
    file: { type: 'positional', description: 'backup file to write, or - for stdout' },
    ...dataOption,
    force: booleanOption("overwrite a backup even if it has orders that this shop doesn't have"),
  },
  async run({ args }) {
    if (/^s3:\/\//i.test(args.file)) {
      const advice =
        'enter it under Settings > Backups in the admin, or start the shop with --backup-to s3://BUCKET/PREFIX'
      throw new CommandLineError(`backup writes only to a file; to back up to a bucket, ${advice}`)
    }

    const file = resolveOutputPath('file', args.file) as string
    const dataDirectory = enterDataDirectory(args.data)
    const replicas = connectToReplicas(dataDirectory)
    const isOverwrite = file !== '-' && pathExists(file)
    lowerProcessPriority()

    try {
      const guard = args.force ? null : await OverwriteGuard.open(file)
      const { orders, hasStore, warnings } = await writeOutputAtomically(file, write =>
        writeBackup(dataDirectory, replicas, write, { progress, guard }),
      )
      // The backup is complete even if the shop's own disk is too full for the marker.
      await writeFileAtomic(join(dataDirectory, lastBackupFile), '').catch((error: Error) => {
        console.error(`bazaar: the shop doesn't know about this backup: ${error.message}`)
      })

      const destination = file === '-' ? 'stdout' : shellQuote(file)
      const count = orders === 1 ? '1 order' : `${orders} orders`
      console.error(`${count} backed up to ${destination}${isOverwrite ? ', replacing the existing file' : ''}`)
      if (hasStore) console.error("online store backed up to the same file; keep the owner's token apart from it")
      for (const warning of warnings) console.error(warning)
    } catch (error) {
      if (!(error instanceof BazaarError)) throw error

      const listeners = await Promise.all(
        [...replicas.keys()].map(name => hasListener(socketPath(dataDirectory, name))),
      )
      if (listeners.includes(true)) throw error
      throw new ClusterError('NOT_RUNNING', `${error.message}: ${await explainStoppedShop(dataDirectory)}`)
    } finally {
      for (const replica of replicas.values()) await replica.close()
    }
  },
})

export function connectToReplicas(dataDirectory: string): Map<string, OrderClient> {
  // A shop that uses PostgreSQL doesn't store its replica count, so fall back to counting directories.
  const replicaCount = readStoredReplicaCount(dataDirectory) ?? listReplicaDirectories(dataDirectory).length
  const names = getProcessNames('order', replicaCount)
  if (names.length === 0)
    throw new ClusterError('NOT_RUNNING', `no shop found in ${dataDirectory}; pass your shop's directory with --data`)

  return new Map(names.map(name => [name, new OrderClient(socketPath(dataDirectory, name))]))
}
