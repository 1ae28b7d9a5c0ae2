import { listingFieldNames } from '@bazaar/contract/store/listing-rules'
import { fieldLabels, phrase } from '../model/phrase.ts'
import type { PlannedListing } from '../model/types.ts'

const clearableFields = ['description', 'category', ...listingFieldNames] as const

/** The plan for an existing listing has only the fields that change, so an empty one erases a value. */
export function findClearedFields(planned: PlannedListing): (typeof clearableFields)[number][] {
  return planned.isNew ? [] : clearableFields.filter(field => field in planned && !planned[field])
}

/** Returns a label for each field that the plan erases, such as `description cleared`. */
export function describeClearedFields(planned: PlannedListing): string[] {
  return findClearedFields(planned).map(field => phrase('{field} cleared', { field: fieldLabels[field] }))
}
