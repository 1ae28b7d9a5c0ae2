import { t } from '../../shared/i18n.ts'
import { useShowMore } from '../../shared/ui/components.tsx'
import { capitalize } from '../state/format.ts'
import { Notice } from '../ui/layout.tsx'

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

/** Says where the shop won't follow the file. The review and the result both show this. */
export function Reminders({ messages }: { messages: readonly string[] }) {
  if (messages.length === 0) return null

  return (
    <Notice title={t('Where your shop differs from the file')}>
      <MessageList messages={messages} />
    </Notice>
  )
}
