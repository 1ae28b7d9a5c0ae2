import { t } from '../../shared/i18n.ts'
import type { Slots } from '../../shared/ui/components.tsx'
import { dismissNotice, isNoticePending, type OutboxNotice, outboxNotices } from '../state/outbox.ts'
import { Button } from '../ui/button.tsx'
import { getErrorMessages } from '../ui/error-messages.ts'

/** The summary of pending requests names at most this many of them. */
const maxListedRequests = 5
const keepTabOpen = t('Keep this tab open. Nothing will be applied twice.')

type NoticeText = { title: string; detail: string }

/** Tells the user about write requests that are still unanswered or were answered late. */
export function OutboxNotices({ children }: Slots<'children'>) {
  const visible = outboxNotices.value.filter(({ state }) => state !== 'sent')
  const pending = visible.filter(isNoticePending)
  const shouldSummarize = pending.length > 1
  const shownSeparately = shouldSummarize ? visible.filter(notice => !isNoticePending(notice)) : visible

  return (
    <div class="outbox" role="status">
      {children}
      {shouldSummarize && (
        <div class="alert row">
          <NoticeMessage {...summarizePending(pending)} />
        </div>
      )}
      {shownSeparately.map(notice => (
        <div key={notice.request.key} class={notice.state === 'done' ? 'alert neutral row' : 'alert row'}>
          <NoticeMessage {...describeNotice(notice)} />
          {!isNoticePending(notice) && (
            <Button variant="link" onClick={() => dismissNotice(notice)} label={t('Dismiss')} />
          )}
        </div>
      ))}
    </div>
  )
}

const NoticeMessage = ({ title, detail }: NoticeText) => (
  <p class="grow">
    <b>{title}</b> {detail}
  </p>
)

function summarizePending(pending: readonly OutboxNotice[]): NoticeText {
  const descriptions = pending.slice(0, maxListedRequests).map(({ request }) => request.what)
  if (pending.length > maxListedRequests) descriptions.push('…')

  return {
    title: t('{count} changes are waiting to be saved.', { count: pending.length }),
    detail: `${descriptions.join('; ')}. ${keepTabOpen}`,
  }
}

function describeNotice({ state, request, orderNumber, error }: OutboxNotice): NoticeText {
  const { what, key } = request
  const outcomeUnknown = t('Not confirmed yet: {what}.', { what })
  const errorMessages = error ? getErrorMessages(error) : []
  const howToCheck =
    request.path === '/orders'
      ? t('Before you try again, search Orders for {key}.', { key })
      : t('Before you try again, check whether it was saved.')

  switch (state) {
    case 'sent':
      return { title: '', detail: '' }
    case 'slow':
      return { title: t('Still saving…'), detail: '' }
    case 'doubt':
      return { title: outcomeUnknown, detail: keepTabOpen }
    case 'silent':
      return {
        title: outcomeUnknown,
        detail: `${t('The server isn’t responding. This tab keeps trying.')} ${howToCheck}`,
      }
    case 'signed out':
      return {
        title: outcomeUnknown,
        detail: t('You’ve been signed out. Sign in again, and this tab will keep trying.'),
      }
    case 'done':
      return {
        title: t('Saved: {what}.', { what }),
        detail: orderNumber === undefined ? '' : t('This is order #{number}.', { number: orderNumber }),
      }
    case 'rejected':
      return { title: t('Not saved: {what}.', { what }), detail: errorMessages.join(' ') }
    case 'unconfirmed':
      return { title: t('Couldn’t confirm: {what}.', { what }), detail: [...errorMessages, howToCheck].join(' ') }
  }
}
