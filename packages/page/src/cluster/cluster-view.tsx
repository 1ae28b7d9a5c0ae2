import type { ClusterStatus } from '@bazaar/client'
import { useEffect } from 'preact/hooks'
import { facts, hasOnlySamples, isOwner } from '../live.ts'
import { say } from '../say.ts'
import { Banner, Button, Top } from '../ui/parts.tsx'
import { count, duration } from '../words.ts'
import { lastFault, refused, type SeenFault } from './faults.ts'
import { isLoading, startLoad, stopLoad } from './load.ts'
import { figures, isOpen, observe, sight } from './observer.ts'
import { Processes } from './processes.tsx'

export function ClusterView() {
  useEffect(observe, [])
  const hasControl = facts.value?.hasControl === true
  const seen = sight.value
  if (seen === null) return <h1>{say('Looking at the processes…')}</h1>

  // The load test's many orders stay in the order history for ever, so it is offered only in a shop without real products.
  const mayLoad = hasControl && hasOnlySamples.value
  const load = isLoading.value
    ? { onClick: stopLoad, label: say('Stop the load') }
    : { onClick: startLoad, label: say('Start a load'), class: 'main' }
  const { head, safe, why } = storyOf(seen, mayLoad)

  return (
    <>
      <Top isNews head={[head, ' ', safe && <span class="safe">{safe}</span>]} why={why}>
        {mayLoad && <Button {...load} />}
      </Top>
      {isOwner.value && !hasControl && (
        <p class="note">
          {say(
            'Processes can be killed and paused here while <code>bazaar up</code> runs in a terminal. This shop runs in the background: <code>bazaar kill leader</code> does it there.',
          )}
        </p>
      )}
      {refused.value && <Banner isAlert more={refused.value} />}
      <Processes seen={seen} />
      {hasOnlySamples.value && <Figures />}
    </>
  )
}

function Figures() {
  const { perSecond, acknowledged, readBack, lost } = figures.value
  const toRead =
    acknowledged === 0 ? say('nothing bought here yet') : say('{orders} to read back', { orders: count(acknowledged) })
  return (
    <section aria-label={say('Figures')} class="figures">
      <p>
        <small>{say('Orders a second')}</small>
        <b class="big">{perSecond === 0 ? '–' : count(perSecond)}</b>
      </p>
      <p>
        <small>{say('Orders lost')}</small>
        <b class="big safe">{readBack === 0 ? '–' : count(lost)}</b>
        <small>{readBack === 0 ? toRead : say('of {orders} read back', { orders: count(readBack) })}</small>
      </p>
    </section>
  )
}

/** How long the page reports the last fault, in ms. A fault is a process that was killed or paused here. */
const toldMs = 30_000

/** A status message. `head` is the headline, `safe` is good news such as “0 orders lost.”, and `why` is the explanation. */
type Story = { head: string; safe?: string; why: string }

function storyOf({ leader, replicas, catalogs }: ClusterStatus, mayLoad: boolean): Story {
  const last = lastFault.value
  const fault = last !== null && (!last.isOver || performance.now() - last.atMs < toldMs) ? last : null
  if (!isOpen.value) {
    const isDoor = fault?.process.startsWith('frontend') === true
    return {
      head: isDoor ? `${doneIn(fault)} ${say('Clients wait.')}` : say('The shop does not answer.'),
      why: say('What was acknowledged is on disk. The page goes on by itself once there is an answer.'),
    }
  }

  const down = replicas.filter(({ role }) => role === 'down').map(({ name }) => name)
  const quorum = Math.floor(replicas.length / 2) + 1
  const given = { quorum: count(quorum), all: count(replicas.length) }
  if (leader === null && replicas.length - down.length < quorum) {
    const why = say(
      'Those that are left may not decide alone. Start or resume another; what was acknowledged is on disk.',
    )
    return { head: say('{count} replicas are down. Orders wait.', { count: down.length }), why }
  }
  if (leader === null) {
    return { head: say('Nobody leads. Orders wait.'), why: say('The replicas vote: as a rule that is quick.') }
  }

  const leads = say('{leader} leads.', { leader })
  if (fault !== null) return told(fault, leader)
  if (down.length > 0) {
    const why = say('{quorum} of {all} are enough for an order. When it is back, it catches up.', given)
    return { head: `${leads} ${say('Down: {names}.', { names: down.join(', ') })}`, why }
  }
  if (catalogs.every(({ role }) => role === 'down')) {
    return { head: say('The catalog is down. Orders do not need it.'), why: say('Look-ups wait until it is back.') }
  }

  const kill = mayLoad ? say('Then any one may die: start a load, kill {leader}, and see.', { leader }) : ''
  const why = `${say('An order counts once {quorum} of {all} replicas have written it.', given)} ${kill}`
  return { head: say('{leader} leads, {count} follow.', { leader, count: replicas.length - 1 }), why }
}

const doneIn = ({ process, done }: SeenFault): string =>
  done === 'killed' ? say('{process} was killed.', { process }) : say('{process} was paused.', { process })

function told(fault: SeenFault, leader: string): Story {
  const { process, wasLeader, isOver, noticed } = fault
  const was = doneIn(fault)

  // During recovery the message omits who leads, because `leader` may be stale.
  if (!isOver) {
    return { head: was, why: say('It is watched how long clients wait until all of them are answered again.') }
  }

  const leads = leader === process ? say('It leads again.') : say('{leader} leads.', { leader })
  const next = wasLeader && leader !== process ? say('{leader} leads now.', { leader }) : `${was} ${leads}`
  if (noticed === null) return { head: next, why: `${was} ${say('With a load you see what clients notice.')}` }

  const { lost, longestWaitMs } = noticed
  const waited = `${was} ${say('Clients waited {time} at most.', { time: duration(longestWaitMs) })}`
  if (lost === null) return { head: next, why: `${waited} ${say('Every acknowledged order is being read back.')}` }

  return { head: next, safe: say('{lost} orders lost.', { lost }), why: waited }
}
