import type { OrderDetails } from '@bazaar/contract'
import type { Random } from '../../../simulation/random.ts'
import type { Books } from './books.ts'
import type { Shop } from './shop.ts'

/** What an action works with. */
export interface Step {
  readonly shop: Shop
  readonly books: Books
  readonly random: Random
  /** The order as the admin shows it, and as it was a step earlier. */
  readonly order: OrderDetails
  readonly earlierOrder: OrderDetails
  /** Records that the sequence has reached this case. */
  readonly note: (name: string) => void
}

export interface Action {
  /** How often it's picked, compared to the others. The default is 1. */
  readonly weight?: number
  readonly isPossible: (step: Step) => boolean
  /** Acts on the shop, and enters in the books what that should do. */
  readonly run: (step: Step) => unknown
}
