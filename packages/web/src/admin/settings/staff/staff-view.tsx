import type { ComponentChildren } from 'preact'
import { useEffect } from 'preact/hooks'
import { dayMs, serverNow } from '../../../shared/clock.ts'
import { t } from '../../../shared/i18n.ts'
import { Button, DataTable, Link, PageHeader } from '../../../shared/ui/components.tsx'
import { formatLongDate, formatShortDate, formatTimeOfDay, toShopDate } from '../../format.ts'
import { buildHref, route } from '../../router.ts'
import { shopInfo, today } from '../../shop-state.ts'
import { RowLink, SplitView } from '../../ui/split-view.tsx'
import {
  GrantAccessPanel,
  loadStaffAccess,
  revokeAccess,
  staffAccess,
  type TokenListItem,
  TokenPanel,
} from './staff-panels.tsx'

/** If an integration hasn't used its token for this many days, its last use is shown in bold. */
const staleTokenDays = 60

export function StaffView() {
  useEffect(() => void loadStaffAccess(), [])

  const { itemId } = route.value
  const tokens = staffAccess.value?.tokens ?? []
  const staff = tokens.filter(({ isPerson }) => isPerson)
  const integrations = tokens.filter(({ isPerson }) => !isPerson)

  const openToken = tokens.find(({ name }) => name === itemId)
  const isGrantingAccess = itemId === 'invite' || itemId === 'program'
  const panel = isGrantingAccess ? (
    <GrantAccessPanel key={itemId} isPerson={itemId === 'invite'} />
  ) : (
    openToken && <TokenPanel key={itemId} token={openToken} />
  )

  // The owner has no named token, but counts as a person too.
  const peopleSummary = t('{count} people', { count: staff.length + 1 })
  const summary = `${peopleSummary}, ${t('{count} programs', { count: integrations.length })}.`

  const renderRow = ({ name, may }: TokenListItem, activity: ComponentChildren) => (
    <tr key={name} class={name === itemId ? 'open' : ''}>
      <td>
        <RowLink itemId={name}>{name}</RowLink>
      </td>
      <td>{describePermissions(may)}</td>
      <td class="used quiet">{activity}</td>
    </tr>
  )

  return (
    <>
      <PageHeader
        title={staffAccess.value === null ? t('Reading who may use the shop…') : summary}
        subtitle={t('Every change in the shop says who made it.')}
      >
        <Link class="link main" to={buildHref('access', 'invite')} label={t('Invite somebody')} />
        <Link to={buildHref('access', 'program')} label={t('Connect a program')} />
      </PageHeader>
      <SplitView
        label={t('Access')}
        panel={panel}
        hint={
          <>
            <p>{t('Sign out ends the use of one device. The person can come back with a new link.')}</p>
            <p>{t('Choose a name to remove it for good.')}</p>
          </>
        }
      >
        <DataTable class="access" columns={[[t('People')], [t('May')], [t('Signed in'), 280]]}>
          <tbody>
            <tr>
              <td>
                <b>{t('owner')}</b> <small>{t('you')}</small>
              </td>
              <td>{t('Everything')}</td>
              <td class="used quiet">
                {shopInfo.value?.session === undefined && t('Here')} <SessionList name={null} />
              </td>
            </tr>
            {staff.map(token => renderRow(token, <SessionList name={token.name} />))}
          </tbody>
        </DataTable>
        {integrations.length > 0 && (
          <DataTable class="access" columns={[[t('Programs')], [t('May')], [t('Last seen'), 280]]}>
            <tbody>{integrations.map(token => renderRow(token, <LastSeen day={token.lastUsed} />))}</tbody>
          </DataTable>
        )}
      </SplitView>
    </>
  )
}

function describePermissions(permissions: TokenListItem['may']): string {
  const hasOrders = permissions.includes('orders')
  const hasStock = permissions.includes('stock')

  if (hasOrders && hasStock) return t('Orders and products')
  if (hasOrders) return t('Orders')
  return hasStock ? t('Products') : t('Reading only')
}

function LastSeen({ day }: { day: string | null }) {
  if (day === null) return t('never')
  const daysAgo = Math.round((Date.parse(today.value) - Date.parse(day)) / dayMs)
  return daysAgo >= staleTokenDays ? <b>{t('{count} days ago', { count: daysAgo })}</b> : formatLongDate(day)
}

const deviceLabels: Readonly<Record<string, string>> = {
  'a phone': t('A phone'),
  'a tablet': t('A tablet'),
  'a computer': t('A computer'),
  '': t('A browser'),
}

function SessionList({ name }: { name: string | null }) {
  const { data: allSessions = [], invitations = [] } = staffAccess.value?.sessions ?? {}
  const sessions = allSessions.filter(session => session.name === name && !session.isWall)
  const formatSignInTime = (since: string) =>
    serverNow.value - Date.parse(since) < dayMs ? formatTimeOfDay(since) : formatShortDate(toShopDate(since))
  if (sessions.length === 0)
    return invitations.some(invitation => invitation.name === name) ? t('Invited, not here yet') : null

  return (
    <ul>
      {sessions.map(({ id, device = '', since }) => (
        <li key={id}>
          {id === shopInfo.value?.session
            ? t('Here')
            : t('{device}, since {time}', { device: deviceLabels[device] ?? device, time: formatSignInTime(since) })}
          {id !== shopInfo.value?.session && (
            <Button class="bare" onClick={() => revokeAccess(`/sessions/${id}`, 'INVALID')} label={t('Sign out')} />
          )}
        </li>
      ))}
    </ul>
  )
}
