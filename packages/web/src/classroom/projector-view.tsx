import type { ClassroomFault, ClassroomState } from '@bazaar/contract'
import { signal } from '@preact/signals'
import { useEffect, useState } from 'preact/hooks'
import { generateIdempotencyKey, requestOnce, requestWithRetry } from '../shared/api.ts'
import { formatInteger, formatWithUnit } from '../shared/format.ts'
import { accessToken, safeLocalStorage } from '../shared/storage.ts'
import { Button } from '../shared/ui/components.tsx'
import { QrCode } from '../shared/ui/qr-code.tsx'
import { classroomState, getReplicaLetter, isClassroomConnected } from './classroom-state.ts'
import {
  ElectionReplay,
  loadLastElection,
  projectorDetail,
  ReplicaCards,
  ReplicaLogs,
  showProjectorDetail,
} from './replica-views.tsx'

/** When a replica fails, the page reports how long orders were delayed. Delays below this many ms are normal and left out. */
const noticedMs = 50
const killsTold = 2

/** The page that the teacher projects. Its text has to be readable from the last row of the classroom. */
export function ProjectorView() {
  const state = classroomState.value
  const leader = state?.leader ?? null

  /** The page shows a report when a replica is killed. This is the id of the last report dismissed with “Go on”. */
  const [closed, close] = useState(0)
  useEffect(() => {
    if (leader !== null && classroomState.value !== null) void loadLastElection(classroomState.value)
  }, [leader])
  if (state === null) return <main class="wall">{!isClassroomConnected.value && <h1>The shop is opening.</h1>}</main>

  const [fault] = state.faults
  const told = state.challenge === null && fault !== undefined && fault.id !== closed ? fault : null
  if (projectorDetail.value !== 'nothing') {
    return (
      <main class="wall">
        {projectorDetail.value === 'orders' ? (
          <ReplicaLogs state={state} />
        ) : (
          <ElectionReplay state={state} stepIndex={projectorDetail.value} />
        )}
      </main>
    )
  }

  return (
    <main class="wall">
      <h1 aria-live="polite">
        {headline(state, told).map(part => (
          <span key={part}>{part}</span>
        ))}
        <Lost state={state} fault={fault} isLong={told !== null || state.challenge !== null} />
      </h1>
      <figure class="join">
        <QrCode text={state.url} label="QR code of the address below" />
        <figcaption>{state.url.replace(/^http:\/\//, '')}</figcaption>
      </figure>
      <ReplicaCards replicas={state.replicas} leader={leader}>
        {({ name, isUp, orders }) => {
          const how = state.faults.find(fault => fault.name === name && !fault.isOver)?.how ?? 'down'
          return isUp ? `has ${formatWithUnit(orders, 'order')}` : how === 'killed' ? 'killed, starts again' : how
        }}
      </ReplicaCards>
      {state.challenge === null ? <p class="news">{news(state, told)}</p> : <Kills faults={state.faults} />}
      <Buttons state={state} onGoOn={told && (() => close(told.id))} />
    </main>
  )
}

function headline(state: ClassroomState, fault: ClassroomFault | null): string[] {
  const { customers, orders, challenge, leader, replicas, isInDatabase } = state
  if (challenge !== null) return ['Try to lose one.', `${formatWithUnit(challenge.kills, 'kill')},`]
  if (fault === null) return [`${formatWithUnit(customers, 'customer')},`, `${formatWithUnit(orders, 'order')},`]

  const killed = `${getReplicaLetter(fault.name)} was ${fault.how}.`
  if (leader !== null) return [killed, `${getReplicaLetter(leader)} leads${fault.wasLeader ? '' : ' on'}.`]

  const isMajority = replicas.filter(({ isUp }) => isUp).length > replicas.length / 2
  return [killed, isMajority && !isInDatabase ? 'The others vote.' : 'Orders wait.']
}

function Lost({ state, fault, isLong }: { state: ClassroomState; fault: ClassroomFault | undefined; isLong: boolean }) {
  if (state.lost > 0) return <span class="lost">{formatWithUnit(state.lost, 'order')} lost.</span>
  // After a replica fault, the phones check that their orders still exist. Until then, the page cannot claim "0 lost".
  if (isLong && fault !== undefined && fault.checked === 0 && state.customers > 0) return <span>Any order lost?</span>
  return <span class="safe">{isLong ? '0 orders lost.' : '0 lost.'}</span>
}

function news({ last, lost, isInDatabase }: ClassroomState, fault: ClassroomFault | null): string {
  if (fault !== null && fault.checked > 0) {
    const result = lost === 0 ? 'all are there' : `${formatInteger(lost)} are gone`
    const wait = fault.waitMs === null ? '' : ` Longest wait: ${seconds(fault.waitMs)}.`
    return `Phones asked for ${formatWithUnit(fault.checked, 'order')} again: ${result}.${wait}`
  }
  if (last === null) return 'Take your phone, and buy something. One tap is enough.'

  return `Customer ${last.customer} bought one ${last.name}. Order ${last.number} is safe: ${isInDatabase ? 'the database has it' : 'two of three have it on disk'}.`
}

const Kills = ({ faults }: { faults: readonly ClassroomFault[] }) => (
  <ol class="news">
    {faults.slice(0, killsTold).map(({ id, by, name, how, waitMs }) => (
      <li key={id}>
        <span>
          {typeof by === 'number'
            ? `Customer ${by} ${how} ${getReplicaLetter(name)}`
            : `${getReplicaLetter(name)} was ${how}`}
        </span>
        <span>{waitMs === null || waitMs < noticedMs ? 'no wait' : `${seconds(waitMs)} wait`}</span>
      </li>
    ))}
  </ol>
)

function Buttons({
  state: { leader, challenge, isInDatabase },
  onGoOn,
}: {
  state: ClassroomState
  onGoOn: (() => void) | null
}) {
  if (right.value !== 'kill') {
    return <p class="row">{right.value === 'used' && 'This wall only watches: its link was used already.'}</p>
  }

  const challengeTo = (isOn: boolean) => void requestOnce('PUT', '/class/challenge', { body: { isOn } })
  return (
    <div class="row">
      {challenge !== null ? (
        <Button onClick={() => challengeTo(false)} label="End the challenge" />
      ) : (
        <>
          {onGoOn && <Button onClick={onGoOn} label="Go on" />}
          <Button
            disabled={leader === null}
            onClick={() => void requestOnce('POST', '/class/kills', { body: { name: leader } })}
          >
            Kill {leader !== null && `${getReplicaLetter(leader)}, `}the leader
          </Button>
          <Button onClick={() => challengeTo(true)} label="Try to lose one" />
        </>
      )}
      {!isInDatabase && <Button onClick={() => showProjectorDetail('orders')} label="Look inside" />}
    </div>
  )
}

const seconds = (ms: number): string => `${(ms / 1000).toFixed(2)} s`

const storageKey = 'bazaar-wall'

/** 'kill': this page may kill replicas. 'used': it may not, because the one-time link that opened it was already used. */
const right = signal<'none' | 'kill' | 'used'>('none')

/** Signs in with the one-time code in the URL. Removes the code from the address bar, because students can see the screen. */
export async function signInProjector(): Promise<void> {
  const code = /^#code=(.+)$/.exec(location.hash)?.[1]
  let pass = safeLocalStorage.getItem(storageKey)
  if (code !== undefined) {
    history.replaceState(null, '', location.pathname)
    const entered = requestWithRetry<{ data: { pass: string } }>('POST', '/class/wall', {
      body: { code },
      idempotencyKey: generateIdempotencyKey(),
      authToken: null,
    })
    // A one-time code is traded for an access token (`pass`). If that fails, as on a second visit, keep the stored token.
    pass = (await entered.catch(() => null))?.data.pass ?? pass
  }

  if (pass === null) {
    right.value = code === undefined ? 'none' : 'used'
  } else {
    safeLocalStorage.setItem(storageKey, pass)
    accessToken.value = pass
    right.value = 'kill'
  }
}
