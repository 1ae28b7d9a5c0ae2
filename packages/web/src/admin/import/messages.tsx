import { formatTruncatedList, quoteValue } from '@bazaar/products'
import { t } from '../../shared/i18n.ts'
import { useShowMore } from '../../shared/ui/components.tsx'
import { capitalize } from '../state/format.ts'
import { Notice } from '../ui/layout.tsx'
import type { CountRow } from './preview-rows.ts'

export function MessageList({ messages }: { messages: readonly string[] }) {
  const [visibleMessages, showMoreButton] = useShowMore(messages)

  return (
    <>
      <ul class="import-messages">
        {visibleMessages.map((message, index) => (
          <li key={index}>{capitalize(message)}</li>
        ))}
      </ul>
      {showMoreButton}
    </>
  )
}

export function describeLeftOutCounts(rows: readonly CountRow[]): string[] {
  const items = rows
    .filter(({ seen, counted }) => seen !== counted)
    .map(({ product, seen, counted }) => `${quoteValue(product.title ?? product.name)} ${seen} → ${counted}`)
  const list = formatTruncatedList(items)
  return list === '' ? [] : [t('Quantities left out, because “Update stock from the file” is off: {list}', { list })]
}

/** Says where the shop won't follow the file. The review and the result both show this. */
export function Reminders({ messages }: { messages: readonly string[] }) {
  if (messages.length === 0) return null

  return (
    <Notice title={t('Where your shop differs from the file')}>
      <MessageList messages={messages} />
    </Notice>
  )
}
