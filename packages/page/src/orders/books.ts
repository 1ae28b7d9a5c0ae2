import type { ExtrasOfDays, Payment, ProductSales } from '@bazaar/contract'
import { signal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { call, together } from '../api.ts'
import { today } from '../live.ts'
import { orders } from './orders.ts'

export interface Books extends ExtrasOfDays {
  data: ProductSales[]
  charged: number
  refunded: number
  /** Each payment, and each refund as a negative amount. Missing if the request did not ask for them. */
  payments?: Payment[]
}

/** The first and the last day that some books are about, each written as `2026-12-21` */
export type Span = readonly [from: string, to: string]

/** How often the page reads the books while orders change, in ms. Each time, the shop has to add up its log. */
const askedEveryMs = 2000
const longestMs = 60_000

const known = signal<ReadonlyMap<string, Books>>(new Map())
/** Keys in `known` of books whose last day is over. These books never change, so the page does not read them again. */
const closed = new Set<string>()

export const leftIn = ({ charged, refunded }: Books): number => Math.round((charged - refunded) * 1000) / 1000
export const booksOf = (span: Span, more = ''): Books | null => known.value.get(span.join(' ') + more) ?? null

export function useBooks(spans: readonly Span[], more: '' | '&payments' = ''): void {
  useEffect(() => {
    const read = async (span: Span) => {
      const isOver = span[1] < today.peek()
      const books = await call<Books>(`/sales?from=${span[0]}&to=${span[1]}${more}`)
      known.value = new Map(known.peek()).set(span.join(' ') + more, books)
      if (isOver) closed.add(span.join(' ') + more)
    }
    const readOpen = () => {
      const open = spans.filter(span => !closed.has(span.join(' ') + more))
      void together(open, read).catch(() => {})
    }
    readOpen()
    let askedMs = performance.now()
    let isStale = false
    const stop = orders.subscribe(() => {
      isStale = true
    })
    const timer = setInterval(() => {
      const ageMs = performance.now() - askedMs
      if (document.hidden || !((isStale && ageMs > askedEveryMs) || ageMs > longestMs)) return
      askedMs = performance.now()
      isStale = false
      readOpen()
    }, askedEveryMs / 4)
    return () => {
      stop()
      clearInterval(timer)
    }
  }, [spans.join(' ')])
}
