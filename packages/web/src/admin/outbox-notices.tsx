import { t } from '../shared/i18n.ts'
import { Button } from '../shared/ui/components.tsx'
import { dismissNotice, isNoticePending, type OutboxNotice, outboxNotices } from './outbox.ts'
import { getErrorMessages } from './ui/form.tsx'

/** The summary of pending requests names at most this many of them. */
const maxListedRequests = 5
const noActionNeeded = t('You need not do anything. Nothing can be done twice.')

type NoticeText = { title: string; detail: string }

/** Tells the user about write requests that are still unanswered or were answered late. */
export function OutboxNotices() {
  const visible = outboxNotices.value.filter(({ state }) => state !== 'sent')
  const pending = visible.filter(isNoticePending)
  const shouldSummarize = pending.length > 1
  const shownSeparately = shouldSummarize ? visible.filter(notice => !isNoticePending(notice)) : visible

  return (
    <div class="outbox" role="status">
      {shouldSummarize && (
        <div class="callout unknown">
          <NoticeMessage {...summarizePending(pending)} />
        </div>
      )}
      {shownSeparately.map(notice => (
        <div key={notice.request.key} class={`callout ${getNoticeClass(notice)}`}>
          <NoticeMessage {...describeNotice(notice)} />
          {!isNoticePending(notice) && <Button class="bare" onClick={() => dismissNotice(notice)} label={t('Close')} />}
        </div>
      ))}
    </div>
  )
}

const NoticeMessage = ({ title, detail }: NoticeText) => (
  <p>
    <b>{title}</b> <span class="quiet">{detail}</span>
  </p>
)

function getNoticeClass(notice: OutboxNotice): string {
  if (isNoticePending(notice)) return 'unknown'
  return notice.state === 'done' ? 'done' : ''
}

function summarizePending(pending: readonly OutboxNotice[]): NoticeText {
  const descriptions = pending.slice(0, maxListedRequests).map(({ request }) => request.what)
  if (pending.length > maxListedRequests) descriptions.push('…')

  return {
    title: t('{count} changes wait for the shop.', { count: pending.length }),
    detail: `${descriptions.join('; ')} ${noActionNeeded}`,
  }
}

function describeNotice({ state, request, orderNumber, error }: OutboxNotice): NoticeText {
  const { what, key } = request
  const outcomeUnknown = t('We do not know yet whether this was done: {what}.', { what })
  const howToCheck = request.path.startsWith('/orders')
    ? t('Before you do it again, search the orders for {key}.', { key })
    : t('Before you do it again, look at the products.')

  switch (state) {
    case 'sent':
      return { title: '', detail: '' }
    case 'slow':
      return { title: t('Still waiting for the shop…'), detail: '' }
    case 'doubt':
      return { title: outcomeUnknown, detail: noActionNeeded }
    case 'silent':
      return {
        title: outcomeUnknown,
        detail: `${t('The shop does not answer, and this page goes on asking.')} ${howToCheck}`,
      }
    case 'signed out':
      return {
        title: outcomeUnknown,
        detail: t('The shop has another token now. Sign in, and the page goes on asking.'),
      }
    case 'done':
      return {
        title: t('Done, once: {what}.', { what }),
        detail: orderNumber === undefined ? '' : t('Order {number} is safe.', { number: orderNumber }),
      }
    case 'rejected':
      return { title: t('Not done: {what}.', { what }), detail: error ? getErrorMessages(error).join(' ') : '' }
    case 'too late':
      return { title: t('It is too late to ask whether this was done: {what}.', { what }), detail: howToCheck }
  }
}
