import { hash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { SeedProduct } from '@bazaar/contract'
import { writeFileAtomic } from '@bazaar/data-directory'

/**
 * The rows of the product list that a cluster node has last applied. Another node may have applied a newer list since,
 * and applying these rows again after a restart would put the old prices back.
 *
 * Each row has its own hash. When a sale in the file starts or ends, that row's price changes although nobody edited
 * the file, and the other rows must not be applied again.
 */
export interface AppliedList {
  has(row: SeedProduct): boolean
  save(rows: readonly SeedProduct[]): Promise<void>
}

export async function openAppliedList(directory: string, warn: (message: string) => void): Promise<AppliedList> {
  const path = join(directory, 'applied-products')
  const text = await readFile(path, 'utf8').catch(error => {
    if (error.code === 'ENOENT') return ''
    throw new Error(`can't read ${path}: ${error.message}; deleting it applies the product file again`)
  })
  let digests = new Set(text.split('\n'))

  return {
    has: row => digests.has(hashRow(row)),
    async save(rows) {
      digests = new Set(rows.map(hashRow))
      await writeFileAtomic(path, [...digests].join('\n')).catch(error => {
        warn(`the next start may apply the product file again, because ${path} can't be saved: ${error.message}`)
      })
    },
  }
}

/** Covers only what a list can change in an existing product. Twelve characters keep a large shop's set small. */
function hashRow({ name, price, title, sku }: SeedProduct): string {
  return hash('sha256', JSON.stringify([name, price, title, sku]), 'base64').slice(0, 12)
}
