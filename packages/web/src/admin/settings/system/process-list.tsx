import type { ClusterStatus } from '@bazaar/client'
import { t } from '../../../shared/i18n.ts'
import { Button } from '../../../shared/ui/components.tsx'
import { shopInfo } from '../../shop-state.ts'
import { isFrontendReachable, processStates } from './cluster-monitor.ts'
import { type ProcessControlAction, runProcessAction } from './fault-injection.ts'

/** A process is shown as lagging once it lacks this many log entries. A smaller lag is normal. */
const behindFrom = 50

export function ProcessList({ status: { frontend, leader, replicas, catalogs } }: { status: ClusterStatus }) {
  const door = isFrontendReachable.value
    ? leader
      ? t('Sends orders to {leader}', { leader })
      : t('Lets clients wait')
    : t('Starting')

  return (
    <ul class="processes">
      <Row name={frontend.name} role={door} kind={isFrontendReachable.value ? '' : 'down'} />
      {replicas.map(replica => {
        const kind = replica.role === 'down' ? 'down' : replica.role === 'leader' ? 'leads' : ''
        return <Row key={replica.name} name={replica.name} role={roleOf(replica)} kind={kind} />
      })}
      {catalogs.map(({ name, ...catalog }) => {
        const isDown = catalog.role === 'down'
        const role = isDown ? downRole(name) : t('Answers look-ups') + behind(catalog.lag)
        return <Row key={name} name={name} role={role} kind={isDown ? 'down' : ''} />
      })}
    </ul>
  )
}

function roleOf(replica: ClusterStatus['replicas'][number]): string {
  if (replica.role === 'down') return downRole(replica.name)

  const { role, term, lag, orders } = replica
  const words = {
    leader: t('Leader, term {term}', { term }),
    candidate: t('Asks for votes, term {term}', { term }),
    follower: t('Follower') + behind(lag),
    learner: t('Learns, without a vote'),
  }[role]

  return orders === undefined ? words : `${words}, ${t('{count} orders', { count: orders })}`
}

const behind = (lag: number): string => (lag >= behindFrom ? `, ${t('{count} entries behind', { count: lag })}` : '')

function downRole(name: string): string {
  const state = processStates.value.get(name)
  return state === 'paused' ? t('Paused') : state === 'starting' ? t('Starting') : t('Down')
}

const Row = ({ name, role, kind = '' }: { name: string; role: string; kind?: string }) => (
  <li class={kind}>
    <b>{name}</b>
    <span class="quiet">{role}</span>
    {shopInfo.value?.hasControl && <Actions name={name} />}
  </li>
)

const labels: Record<ProcessControlAction, string> = {
  kill: t('Kill'),
  pause: t('Pause'),
  resume: t('Resume'),
  start: t('Start'),
}

function Actions({ name }: { name: string }) {
  const state = processStates.value.get(name)
  let actions: ProcessControlAction[] = ['kill', 'pause']
  if (name.startsWith('frontend')) actions = ['kill']
  else if (state === 'down') actions = ['start']
  else if (state === 'paused') actions = ['kill', 'resume']

  return (
    <span class="row">
      {actions.map(action => (
        <Button
          key={action}
          class="bare"
          aria-label={`${labels[action]} ${name}`}
          onClick={() => runProcessAction(name, action)}
        >
          {labels[action]}
        </Button>
      ))}
    </span>
  )
}
