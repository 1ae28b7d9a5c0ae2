/** Collects the items of a paginated list. EC2 filters each page by itself, so an empty one doesn't end the list. */
export async function readAllPages<Page, Item>(
  pages: AsyncIterable<Page>,
  getItems: (page: Page) => Item[] | undefined,
): Promise<Item[]> {
  const items: Item[] = []
  for await (const page of pages) items.push(...(getItems(page) ?? []))
  return items
}
