/** `await` a list to get one page, or use `for await` to get every item from that page to the end of the list. */
export type PagedList<Page extends { data: unknown[] }> = Promise<Page> & AsyncIterable<Page['data'][number]>

/** Later pages are requested only as the loop reaches them. By default, a short or empty page doesn't end the list. */
export function paginate<Page extends { data: unknown[]; next?: unknown }>(
  fetchPage: (cursor?: NonNullable<Page['next']>) => Promise<Page>,
  isLastPage = ({ next }: Page) => next === null || next === undefined,
): PagedList<Page> {
  const firstPage = fetchPage()

  return Object.assign(firstPage, {
    async *[Symbol.asyncIterator]() {
      for (let page: Page = await firstPage; ; page = await fetchPage(page.next as NonNullable<Page['next']>)) {
        yield* page.data
        if (isLastPage(page)) return
      }
    },
  })
}
