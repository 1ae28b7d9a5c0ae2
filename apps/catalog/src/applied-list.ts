import { hash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { SeedProduct } from '@bazaar/contract'
import { writeFileAtomic } from '@bazaar/data-directory'

/**
 * Remembers that a cluster node has applied its product list. Another node may have applied a newer list since, and
 * applying this one again after a restart would put the old prices back.
 */
export interface AppliedList {
  isApplied(): boolean
  markApplied(): Promise<void>
}

export async function openAppliedList(
  directory: string,
  products: readonly SeedProduct[],
  warn: (message: string) => void,
): Promise<AppliedList> {
  const path = join(directory, 'applied-products')
  const digest = hash('sha256', JSON.stringify(products))
  let savedDigest = await readFile(path, 'utf8').catch(error => {
    if (error.code === 'ENOENT') return null
    throw new Error(`can't read ${path}: ${error.message}; deleting it applies the product file again`)
  })

  return {
    isApplied: () => savedDigest === digest,
    async markApplied() {
      savedDigest = digest
      await writeFileAtomic(path, digest).catch(error => {
        warn(`the next start will apply the product file again, because ${path} can't be saved: ${error.message}`)
      })
    },
  }
}
