import assert from 'node:assert/strict'
import { asJson } from '../../as-json.ts'
import type { Dice } from '../dice.ts'
import type { Model } from '../rules/state.ts'
import type { ComparedShop } from '../shop.ts'

/** A time between two requests, and how much had happened by then. */
export interface Moment {
  time: string
  orderCount: number
  saleCount: number
  paymentCount: number
}

export interface Comparison {
  shop: ComparedShop
  model: Model
  dice: Dice
  /** For queries by time, oldest first. */
  moments: Moment[]
}

/** Compares as JSON. Throws, because after one difference the model can't predict the rest of the run. */
export function assertSame(subject: string, actual: unknown, expected: unknown): void {
  try {
    assert.deepEqual(asJson(actual ?? null), asJson(expected ?? null))
  } catch (error) {
    throw new Error(`The shop (+) and the model (-) disagree on ${subject}. ${error.message}`)
  }
}
