import { useEffect } from 'preact/hooks'
import { dayMs, now } from '../clock.ts'
import { facts, today } from '../live.ts'
import { linkTo, route } from '../route.ts'
import { say } from '../say.ts'
import { Button, Go, Top, WorkTable } from '../ui/parts.tsx'
import { Opener, Work } from '../ui/work.tsx'
import { clockOf, dayName, dayOfShop, shortDay } from '../words.ts'
import { access, type NamedToken, Newcomer, readAccess, remove, TokenPanel } from './access-panels.tsx'

/** If a program has not used its token for this many days, the date of its last use is shown in bold. */
const unusedDays = 60

export function AccessView() {
  useEffect(() => void readAccess(), [])
  const { at } = route.value
  const tokens = access.value?.tokens ?? []
  const [people, programs] = [tokens.filter(({ isPerson }) => isPerson), tokens.filter(({ isPerson }) => !isPerson)]
  const open = tokens.find(({ name }) => name === at)
  const isNew = at === 'invite' || at === 'program'
  const panel = isNew ? <Newcomer key={at} isPerson={at === 'invite'} /> : open && <TokenPanel key={at} token={open} />
  const counted = `${say('{count} people', { count: people.length + 1 })}, ${say('{count} programs', { count: programs.length })}.`

  const rowOf = ({ name, may }: NamedToken, used: preact.ComponentChildren) => (
    <tr key={name} class={name === at ? 'open' : ''}>
      <td>
        <Opener at={name}>{name}</Opener>
      </td>
      <td>{rightsOf(may)}</td>
      <td class="used quiet">{used}</td>
    </tr>
  )

  return (
    <>
      <Top
        head={access.value === null ? say('Reading who may use the shop…') : counted}
        why={say('Every change in the shop says who made it.')}
      >
        <Go class="link main" to={linkTo('access', 'invite')} label={say('Invite somebody')} />
        <Go to={linkTo('access', 'program')} label={say('Connect a program')} />
      </Top>
      <Work
        label={say('Access')}
        panel={panel}
        hint={
          <>
            <p>{say('Sign out ends the use of one device. The person can come back with a new link.')}</p>
            <p>{say('Choose a name to remove it for good.')}</p>
          </>
        }
      >
        <WorkTable class="access" columns={[[say('People')], [say('May')], [say('Signed in'), 280]]}>
          <tbody>
            <tr>
              <td>
                <b>{say('owner')}</b> <small>{say('you')}</small>
              </td>
              <td>{say('Everything')}</td>
              <td class="used quiet">
                {facts.value?.session === undefined && say('Here')} <Devices name={null} />
              </td>
            </tr>
            {people.map(token => rowOf(token, <Devices name={token.name} />))}
          </tbody>
        </WorkTable>
        {programs.length > 0 && (
          <WorkTable class="access" columns={[[say('Programs')], [say('May')], [say('Last seen'), 280]]}>
            <tbody>{programs.map(token => rowOf(token, <LastSeen day={token.lastUsed} />))}</tbody>
          </WorkTable>
        )}
      </Work>
    </>
  )
}

function rightsOf(may: NamedToken['may']): string {
  const [orders, stock] = [may.includes('orders'), may.includes('stock')]
  if (orders && stock) return say('Orders and products')
  return orders ? say('Orders') : stock ? say('Products') : say('Reading only')
}

function LastSeen({ day }: { day: string | null }) {
  if (day === null) return say('never')
  const days = Math.round((Date.parse(today.value) - Date.parse(day)) / dayMs)
  return days >= unusedDays ? <b>{say('{count} days ago', { count: days })}</b> : dayName(day)
}

const devices: Readonly<Record<string, string>> = {
  'a phone': say('A phone'),
  'a tablet': say('A tablet'),
  'a computer': say('A computer'),
  '': say('A browser'),
}

function Devices({ name }: { name: string | null }) {
  const { data: all = [], invitations = [] } = access.value?.sessions ?? {}
  const sessions = all.filter(session => session.name === name && !session.isWall)
  const sinceOf = (since: string) =>
    now.value - Date.parse(since) < dayMs ? clockOf(since) : shortDay(dayOfShop(since))
  if (sessions.length === 0) return invitations.some(link => link.name === name) ? say('Invited, not here yet') : null

  return (
    <ul>
      {sessions.map(({ id, device = '', since }) => (
        <li key={id}>
          {id === facts.value?.session
            ? say('Here')
            : say('{device}, since {time}', { device: devices[device] ?? device, time: sinceOf(since) })}
          {id !== facts.value?.session && (
            <Button class="bare" onClick={() => remove(`/sessions/${id}`, 'INVALID')} label={say('Sign out')} />
          )}
        </li>
      ))}
    </ul>
  )
}
