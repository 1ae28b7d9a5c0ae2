import { t } from '../../shared/i18n.ts'
import { getErrorMessages } from '../ui/error-messages.ts'
import type { Failures } from './bulk-changes.ts'

/** Names the products that an action didn't change, under each reason. */
export function FailureAlert({ failures }: { failures: Failures }) {
  const count = failures.size
  if (count === 0) return null

  const titlesByMessage = new Map<string, string[]>()
  for (const [{ title }, error] of failures) {
    const message = getErrorMessages(error).join(' ')
    titlesByMessage.set(message, [...(titlesByMessage.get(message) ?? []), title])
  }

  const isInDoubt = [...failures.values()].some(({ isOutcomeUnknown }) => isOutcomeUnknown)

  return (
    <div class="alert bulk-failures" role="alert">
      <b>
        {isInDoubt
          ? t('{count} products may not have been changed. It’s safe to try again.', { count })
          : t('{count} products weren’t changed.', { count })}
      </b>
      {[...titlesByMessage].map(([message, titles]) => (
        <p key={message}>
          {message} <small>{titles.join(', ')}</small>
        </p>
      ))}
    </div>
  )
}
