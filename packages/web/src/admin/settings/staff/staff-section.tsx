import type { TokenSummary } from '@bazaar/contract'
import { useEffect } from 'preact/hooks'
import { catchApiError, startPolling } from '../../../shared/api.ts'
import { dayMs, serverNow } from '../../../shared/clock.ts'
import { t } from '../../../shared/i18n.ts'
import { formatLongDate, formatShortDate, formatTimeOfDay, toShopDate } from '../../state/format.ts'
import { buildHref, replaceRoute, route } from '../../state/router.ts'
import { shopInfo } from '../../state/shop-info.ts'
import { today } from '../../state/time-zone.ts'
import { Button, ButtonLink } from '../../ui/button.tsx'
import { getErrorMessages } from '../../ui/error-messages.ts'
import { Card, EmptyState, ListRow, Notice } from '../../ui/layout.tsx'
import { showToast } from '../../ui/toast-state.ts'
import {
  describePermissions,
  loadStaffAccess,
  type Revocation,
  revokeAccess,
  staffAccess,
  unconfirmedRevocations,
} from './staff-access.ts'
import { GrantAccessDialog, OwnerLinkDialog, TokenDialog } from './staff-dialogs.tsx'

/** If an integration hasn't used its token for this many days, its last use is highlighted. */
const staleTokenDays = 60

/** Short enough that the owner sees someone sign in while they stand next to them. */
const pollIntervalMs = 5000

/** The route's segment for the owner's dialog. It can't clash with a name, because names have no `@`. */
const ownerSegment = '@owner'

const staffHref = (...segments: string[]) => buildHref('settings', 'staff', ...segments)

export function StaffSection() {
  useEffect(() => startPolling(pollIntervalMs, loadStaffAccess), [])
  if (staffAccess.value === null) return <EmptyState text={t('Loading…')} />

  const { tokens } = staffAccess.value
  const staff = tokens.filter(({ isPerson }) => isPerson)
  const integrations = tokens.filter(({ isPerson }) => !isPerson)

  return (
    <>
      {unconfirmedRevocations.value.map(revocation => (
        <UnconfirmedNotice key={revocation.path} {...revocation} />
      ))}
      <Card
        isList
        title={t('Staff')}
        action={<ButtonLink variant="primary" href={staffHref('invite')} label={t('Invite')} />}
      >
        <div>
          <ListRow title={t('You')} hint={t('Owner · Everything')}>
            <ButtonLink variant="link" href={staffHref(ownerSegment)} label={t('Add a device')} />
          </ListRow>
          <SessionList name={null} />
        </div>
        {staff.map(({ name, may }) => (
          <div key={name}>
            <ListRow title={name} hint={describePermissions(may)}>
              <EditLink name={name} />
            </ListRow>
            <SessionList name={name} />
          </div>
        ))}
      </Card>
      <p class="quiet">{t('An invitation is a link that works once. Removing someone signs them out everywhere.')}</p>
      <Card
        isList
        title={t('Integrations')}
        action={<ButtonLink href={staffHref('program')} label={t('Add integration')} />}
      >
        {integrations.map(({ name, may, lastUsed }) => (
          <ListRow
            key={name}
            title={name}
            hint={[describePermissions(may), ' · ', <LastUsed key="used" day={lastUsed} />]}
          >
            <EditLink name={name} />
          </ListRow>
        ))}
        {integrations.length === 0 && (
          <p class="quiet">
            {t('Give another program an API token, such as your own checkout or accounting software.')}
          </p>
        )}
      </Card>
      <CurrentDialog tokens={tokens} />
    </>
  )
}

async function revokeAndReport(revocation: Revocation, confirmation: string): Promise<void> {
  const error = await catchApiError(async () => (await revokeAccess(revocation)) && showToast(confirmation))
  if (error) showToast(getErrorMessages(error).join(' '))
}

function UnconfirmedNotice(revocation: Revocation) {
  const { path, name } = revocation
  const isToken = path.startsWith('/tokens/')
  const title = isToken
    ? t('{name} may still have access', { name })
    : t('A device may still be signed in as {name}', { name })
  const retry = () =>
    revokeAndReport(revocation, isToken ? t('{name} was removed.', { name }) : t('That device is signed out.'))

  return (
    <Notice isAlert title={title}>
      {t('The shop couldn’t confirm that every server knows about this change.')}{' '}
      <Button variant="link" onClick={retry} label={t('Try again')} />
    </Notice>
  )
}

const EditLink = ({ name }: { name: string }) => (
  <ButtonLink variant="link" href={staffHref(name)} aria-label={t('Edit {name}', { name })} label={t('Edit')} />
)

function CurrentDialog({ tokens }: { tokens: readonly TokenSummary[] }) {
  const { action } = route.value
  const close = () => replaceRoute(staffHref())

  if (action === ownerSegment) return <OwnerLinkDialog onClose={close} />
  if (action === 'invite' || action === 'program') {
    return <GrantAccessDialog key={action} isPerson={action === 'invite'} onClose={close} />
  }

  const token = tokens.find(({ name }) => name === action)
  return token ? <TokenDialog key={action} token={token} onClose={close} /> : null
}

function LastUsed({ day }: { day: string | null }) {
  if (day === null) return t('Never used')

  const count = Math.round((Date.parse(today.value) - Date.parse(day)) / dayMs)
  if (count >= staleTokenDays) return <span class="due">{t('Not used for {count} days', { count })}</span>
  return t('Last used: {date}', { date: formatLongDate(day) })
}

/** The API fixes the keys. */
const deviceLabels: Readonly<Record<string, string>> = {
  'a phone': t('Phone'),
  'a tablet': t('Tablet'),
  'a computer': t('Computer'),
  '': t('Browser'),
}

const formatSignInTime = (since: string): string =>
  serverNow.value - Date.parse(since) < dayMs ? formatTimeOfDay(since) : formatShortDate(toShopDate(since))

/** The devices that someone is signed in on. `name` is null for the owner. */
function SessionList({ name }: { name: string | null }) {
  const { data: allSessions = [], invitations = [] } = staffAccess.value?.sessions ?? {}
  const sessions = allSessions.filter(session => session.name === name && !session.isWall)

  if (sessions.length === 0) {
    const isInvited = invitations.some(invitation => invitation.name === name)
    return name === null ? null : <small>{isInvited ? t('Invited, hasn’t signed in yet') : t('Not signed in')}</small>
  }

  const signOut = (id: string) =>
    revokeAndReport({ path: `/sessions/${id}`, name: name ?? t('Owner') }, t('That device is signed out.'))

  return (
    <ul class="sessions">
      {sessions.map(({ id, device = '', since }) => (
        <li key={id} class="row between">
          {t('{device}, signed in since {time}', {
            device: deviceLabels[device] ?? device,
            time: formatSignInTime(since),
          })}
          {id === shopInfo.value?.session ? (
            <span>{t('This device')}</span>
          ) : (
            <Button variant="link" onClick={() => signOut(id)} label={t('Sign out')} />
          )}
        </li>
      ))}
    </ul>
  )
}
