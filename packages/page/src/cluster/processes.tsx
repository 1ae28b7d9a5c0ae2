import type { ClusterStatus } from '@bazaar/client'
import { facts } from '../live.ts'
import { say } from '../say.ts'
import { Button } from '../ui/parts.tsx'
import { act, type FaultAction } from './faults.ts'
import { isOpen, states } from './observer.ts'

/** A process is shown as lagging once it lacks this many log entries. A smaller lag is normal. */
const behindFrom = 50

export function Processes({ seen: { frontend, leader, replicas, catalogs } }: { seen: ClusterStatus }) {
  const door = isOpen.value
    ? leader
      ? say('Sends orders to {leader}', { leader })
      : say('Lets clients wait')
    : say('Starting')

  return (
    <ul class="processes">
      <Row name={frontend.name} role={door} kind={isOpen.value ? '' : 'down'} />
      {replicas.map(replica => {
        const kind = replica.role === 'down' ? 'down' : replica.role === 'leader' ? 'leads' : ''
        return <Row key={replica.name} name={replica.name} role={roleOf(replica)} kind={kind} />
      })}
      {catalogs.map(({ name, ...catalog }) => {
        const isDown = catalog.role === 'down'
        const role = isDown ? downRole(name) : say('Answers look-ups') + behind(catalog.lag)
        return <Row key={name} name={name} role={role} kind={isDown ? 'down' : ''} />
      })}
    </ul>
  )
}

function roleOf(replica: ClusterStatus['replicas'][number]): string {
  if (replica.role === 'down') return downRole(replica.name)

  const { role, term, lag, orders } = replica
  const words = {
    leader: say('Leader, term {term}', { term }),
    candidate: say('Asks for votes, term {term}', { term }),
    follower: say('Follower') + behind(lag),
    learner: say('Learns, without a vote'),
  }[role]

  return orders === undefined ? words : `${words}, ${say('{count} orders', { count: orders })}`
}

const behind = (lag: number): string => (lag >= behindFrom ? `, ${say('{count} entries behind', { count: lag })}` : '')

function downRole(name: string): string {
  const state = states.value.get(name)
  return state === 'paused' ? say('Paused') : state === 'starting' ? say('Starting') : say('Down')
}

const Row = ({ name, role, kind = '' }: { name: string; role: string; kind?: string }) => (
  <li class={kind}>
    <b>{name}</b>
    <span class="quiet">{role}</span>
    {facts.value?.hasControl && <Actions name={name} />}
  </li>
)

const labels: Record<FaultAction, string> = {
  kill: say('Kill'),
  pause: say('Pause'),
  resume: say('Resume'),
  start: say('Start'),
}

function Actions({ name }: { name: string }) {
  const state = states.value.get(name)
  let actions: FaultAction[] = ['kill', 'pause']
  if (name.startsWith('frontend')) actions = ['kill']
  else if (state === 'down') actions = ['start']
  else if (state === 'paused') actions = ['kill', 'resume']

  return (
    <span class="row">
      {actions.map(action => (
        <Button key={action} class="bare" aria-label={`${labels[action]} ${name}`} onClick={() => act(name, action)}>
          {labels[action]}
        </Button>
      ))}
    </span>
  )
}
