import { fork } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { ClusterError } from '@bazaar/cluster'
import type { SeedProduct } from '@bazaar/contract'
import type { FileColumn, ProductFile } from '@bazaar/products'
import { type ProductFileOptions, parseProductFile, readProductBytes } from '../products/product-file.ts'

interface SeedFile extends Pick<ProductFile, 'skippedProducts' | 'notes'> {
  products: SeedProduct[]
  hasListings: boolean
  digest: string
}

interface ReadRequest {
  bytes: Uint8Array
  path: string
  options: ProductFileOptions
}

type ReadResult = SeedFile | { problem: string }

/** Reads the file of `up --products`. A child process parses it, because the supervisor's heap is too small. */
export async function readSeedFile(path: string, options: ProductFileOptions): Promise<SeedFile> {
  // The path may name a pipe that only this process has.
  const request: ReadRequest = { bytes: await readProductBytes(path), path, options }

  const child = fork(process.argv[1] as string, ['--parse-seed-file'], {
    execArgv: [],
    serialization: 'advanced',
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
  })

  let result = { problem: `cannot read products from ${path}: not enough memory; split the file` } as ReadResult
  child.once('message', message => {
    result = message as ReadResult
    child.kill()
  })

  // Sending fails only if the child has ended, which is reported below.
  child.send(request, () => {})
  await once(child, 'close')

  if ('problem' in result) throw new ClusterError('PRODUCTS_UNREADABLE', result.problem)
  return result
}

/** The child's side of `readSeedFile`. It stays until its parent has the result, or has ended. */
export function serveSeedFile(): void {
  process.on('message', async ({ bytes, path, options }: ReadRequest) => {
    const result: ReadResult = await parseProductFile(bytes, path, options).then(
      ({ products, updateOnlyProducts, skippedProducts, notes, warnings, stockHint, listings, columns }) => ({
        products: [...products, ...updateOnlyProducts.map(product => ({ ...product, isUpdateOnly: true as const }))],
        skippedProducts,
        notes: [...notes, ...warnings.concat(stockHint ?? []).map(warning => `warning: ${warning}`)],
        hasListings: listings.length > 0,
        digest: hashSeedFile(bytes, columns),
      }),
      (error: Error) => ({ problem: error.message }),
    )
    process.send?.(result)
  })
}

/** Hashes the file and how its columns are read. Unlike the products' prices, these don't change when a sale ends. */
function hashSeedFile(bytes: Uint8Array, columns: readonly FileColumn[]): string {
  const roles = columns.map(({ role }) => role)
  return createHash('sha256').update(bytes).update(JSON.stringify(roles)).digest('hex')
}
