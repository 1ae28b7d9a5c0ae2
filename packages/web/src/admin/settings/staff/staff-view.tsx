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

/** If a program has not used its token for this many days, the date of its last use is shown in bold. */
const unusedDays = 60

export function StaffView() {
  useEffect(() => void loadStaffAccess(), [])
  const { itemId } = route.value
  const tokens = staffAccess.value?.tokens ?? []
  const [people, programs] = [tokens.filter(({ isPerson }) => isPerson), tokens.filter(({ isPerson }) => !isPerson)]
  const open = tokens.find(({ name }) => name === itemId)
  const isNew = itemId === 'invite' || itemId === 'program'
  const panel = isNew ? (
    <GrantAccessPanel key={itemId} isPerson={itemId === 'invite'} />
  ) : (
    open && <TokenPanel key={itemId} token={open} />
  )
  const counted = `${t('{count} people', { count: people.length + 1 })}, ${t('{count} programs', { count: programs.length })}.`

  const rowOf = ({ name, may }: TokenListItem, used: preact.ComponentChildren) => (
    <tr key={name} class={name === itemId ? 'open' : ''}>
      <td>
        <RowLink itemId={name}>{name}</RowLink>
      </td>
      <td>{rightsOf(may)}</td>
      <td class="used quiet">{used}</td>
    </tr>
  )

  return (
    <>
      <PageHeader
        head={staffAccess.value === null ? t('Reading who may use the shop…') : counted}
        why={t('Every change in the shop says who made it.')}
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
                {shopInfo.value?.session === undefined && t('Here')} <Devices name={null} />
              </td>
            </tr>
            {people.map(token => rowOf(token, <Devices name={token.name} />))}
          </tbody>
        </DataTable>
        {programs.length > 0 && (
          <DataTable class="access" columns={[[t('Programs')], [t('May')], [t('Last seen'), 280]]}>
            <tbody>{programs.map(token => rowOf(token, <LastSeen day={token.lastUsed} />))}</tbody>
          </DataTable>
        )}
      </SplitView>
    </>
  )
}

function rightsOf(may: TokenListItem['may']): string {
  const [orders, stock] = [may.includes('orders'), may.includes('stock')]
  if (orders && stock) return t('Orders and products')
  return orders ? t('Orders') : stock ? t('Products') : t('Reading only')
}

function LastSeen({ day }: { day: string | null }) {
  if (day === null) return t('never')
  const days = Math.round((Date.parse(today.value) - Date.parse(day)) / dayMs)
  return days >= unusedDays ? <b>{t('{count} days ago', { count: days })}</b> : formatLongDate(day)
}

const devices: Readonly<Record<string, string>> = {
  'a phone': t('A phone'),
  'a tablet': t('A tablet'),
  'a computer': t('A computer'),
  '': t('A browser'),
}

function Devices({ name }: { name: string | null }) {
  const { data: all = [], invitations = [] } = staffAccess.value?.sessions ?? {}
  const sessions = all.filter(session => session.name === name && !session.isWall)
  const sinceOf = (since: string) =>
    serverNow.value - Date.parse(since) < dayMs ? formatTimeOfDay(since) : formatShortDate(toShopDate(since))
  if (sessions.length === 0) return invitations.some(link => link.name === name) ? t('Invited, not here yet') : null

  return (
    <ul>
      {sessions.map(({ id, device = '', since }) => (
        <li key={id}>
          {id === shopInfo.value?.session
            ? t('Here')
            : t('{device}, since {time}', { device: devices[device] ?? device, time: sinceOf(since) })}
          {id !== shopInfo.value?.session && (
            <Button class="bare" onClick={() => revokeAccess(`/sessions/${id}`, 'INVALID')} label={t('Sign out')} />
          )}
        </li>
      ))}
    </ul>
  )
}
