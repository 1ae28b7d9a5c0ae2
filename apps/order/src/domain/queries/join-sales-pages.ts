import { maxPageBytes, type SalesReportPage, SalesTotals } from '@bazaar/contract'
import { PageSize } from './page-size.ts'

/** Joining stops at this size, which leaves room in the message for one more full page. */
const maxJoinedBytes = maxPageBytes / 2

/**
 * Adds up a report's first page and the following ones that `findCached` has. Most pages list the same products, so
 * one page is much cheaper to send than all of them. Yields after each page.
 *
 * Join only a report's first pages. Joining later ones could change the order of adjustments with equal totals.
 */
export function* joinSalesPages(
  firstPage: SalesReportPage,
  findCached: (cursor: string) => SalesReportPage | null,
): Generator<void, SalesReportPage> {
  const totals = new SalesTotals()
  const size = new PageSize(maxJoinedBytes)

  for (let page = firstPage; ;) {
    const knownCount = totals.sales.length
    totals.add(page)
    size.add([totals.sales.slice(knownCount), page.exchanges, page.extras])
    yield

    const nextPage = page.next === null || size.isFull ? null : findCached(page.next)
    if (nextPage === null) return totals.toPage(page.next)
    page = nextPage
  }
}
