import type { Sales } from '@bazaar/client'
import { moneyOf } from '@bazaar/contract/money'
import { signal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { call, readEvery, together } from '../api.ts'
import { today } from '../live.ts'
import { setIn } from '../storage.ts'
import { orders } from './orders.ts'

/** The sales figures for a range of days. `isFinal` is true if the range was over when they were fetched. */
export type Books = Sales & { isFinal: boolean }

/** A range of days, both ends included, each written as `2026-12-21` */
export type Span = readonly [from: string, to: string]

/** How often the sales figures are polled, in ms: `busy` while orders are changing, `quiet` otherwise */
const pauses = { busy: 2000, quiet: 60_000 }

const known = signal<ReadonlyMap<string, Books>>(new Map())
const pathOf = ([from, to]: Span, more: string): string => `/sales?from=${from}&to=${to}${more}`

export const leftIn = ({ charged, refunded }: Books): number => moneyOf([charged, -refunded])
export const booksOf = (span: Span, more = ''): Books | null => known.value.get(pathOf(span, more)) ?? null

export function useBooks(spans: readonly Span[], more: '' | '&payments' = ''): void {
  const read = async (span: Span) => {
    const [path, isFinal] = [pathOf(span, more), span[1] < today.peek()]
    if (!booksOf(span, more)?.isFinal) setIn(known, path, { ...(await call<Sales>(path)), isFinal })
  }

  useEffect(() => {
    let last = { orders: orders.peek(), atMs: -Infinity }
    return readEvery(pauses.busy / 4, async () => {
      if (performance.now() - last.atMs < (orders.peek() === last.orders ? pauses.quiet : pauses.busy)) return
      last = { orders: orders.peek(), atMs: performance.now() }
      await together(spans, read)
    })
  }, [spans.join(' ')])
}
