import { fieldLabels, phrase } from '../model/phrase.ts'
import type { PlannedListing } from '../model/types.ts'
import { detailFields } from './match-listings.ts'

/** Finds the fields that the plan resets to their defaults, whether the cell is empty or says `no`, `ship`, or `0`. */
export function findClearedFields(planned: PlannedListing): (typeof detailFields)[number][] {
  if (planned.isNew) return []

  return detailFields.filter(field =>
    field === 'delivery' ? planned.delivery === 'ship' : field in planned && !planned[field],
  )
}

/** Returns a label for each field that the plan erases, such as `description cleared`. */
export function describeClearedFields(planned: PlannedListing): string[] {
  return findClearedFields(planned).map(field => {
    if (field === 'isDraft') return phrase('draft status cleared (goes on sale)')
    if (field === 'delivery') return phrase('delivery setting cleared (will be shipped)')
    return phrase('{field} cleared', { field: fieldLabels[field] })
  })
}
