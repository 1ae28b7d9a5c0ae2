import t from 'tap'
import type { MirroredProduct } from '../src/store/listings/catalog-mirror.ts'
import { createImplicitIdCache } from '../src/store/listings/listing-ids.ts'
import { ListingIndex } from '../src/store/listings/listing-index.ts'
import { createUnsavedListing, type StoredListing } from '../src/store/listings/stored-listing.ts'

const skus = ['a', 'b', 'c', 'd']
const stock = { title: undefined, price: 1, quantity: 1, perCustomer: undefined, isActive: true, index: 1 }
const products = new Map<string, MirroredProduct>(skus.map(name => [name, { name, ...stock }]))

function makeListing(id: string, names: string): StoredListing {
  const variants = [...names].map(name => ({ name, values: [name] }))
  return { ...createUnsavedListing(id, id, variants), version: 1 }
}

function buildIndex(listings: StoredListing[]): ListingIndex {
  const records = new Map(listings.map(listing => [listing.id, listing]))
  return new ListingIndex({ records, products, groupsByTitle: false, getImplicitId: createImplicitIdCache() })
}

function describeIndex(index: ListingIndex): unknown[] {
  return [index.saved, index.sortedById, skus.map(name => [index.findBySku(name), index.resolve(name)])]
}

t.test('an updated index equals a new one, and leaves the old one as it was', async t => {
  const shirt = makeListing('shirt', 'ab')
  const index = buildIndex([shirt])

  for (const listing of [makeListing('hat', 'cd'), makeListing('shirt', 'ba'), makeListing('shirt', 'abc')]) {
    t.strictSame(describeIndex(index.withSaved([listing]) as ListingIndex), describeIndex(buildIndex([shirt, listing])))
  }
  t.strictSame(describeIndex(index), describeIndex(buildIndex([shirt])))
})

t.test('a change that may affect other listings needs a new index', async t => {
  const index = buildIndex([makeListing('shirt', 'ab')])
  const listings = [makeListing('shirt', 'a'), makeListing('hat', 'bc'), makeListing('c', 'd'), makeListing('hat', 'z')]

  for (const record of [...listings, { movedTo: ['a'] }, undefined]) t.equal(index.withSaved([record]), null)
})
