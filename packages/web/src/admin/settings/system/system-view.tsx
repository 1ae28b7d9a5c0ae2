import type { ClusterStatus } from '@bazaar/client'
import { useEffect } from 'preact/hooks'
import { t } from '../../../shared/i18n.ts'
import { Banner, Button, PageHeader } from '../../../shared/ui/components.tsx'
import { formatElapsedTime, formatInteger } from '../../format.ts'
import { hasOnlySampleProducts, isOwner, shopInfo } from '../../shop-state.ts'
import { clusterStatus, isFrontendReachable, loadTestStats, startClusterMonitor } from './cluster-monitor.ts'
import { lastFault, type ObservedFault, processActionError } from './fault-injection.ts'
import { isLoadTestRunning, startLoadTest, stopLoadTest } from './load-test.ts'
import { ProcessList } from './process-list.tsx'

export function SystemView() {
  useEffect(startClusterMonitor, [])
  const hasControl = shopInfo.value?.hasControl === true
  const seen = clusterStatus.value
  if (seen === null) return <h1>{t('Looking at the processes…')}</h1>

  // The load test's many orders stay in the order history for ever, so it is offered only in a shop without real products.
  const mayLoad = hasControl && hasOnlySampleProducts.value
  const load = isLoadTestRunning.value
    ? { onClick: stopLoadTest, label: t('Stop the load') }
    : { onClick: startLoadTest, label: t('Start a load'), class: 'main' }
  const { head, safe, why } = storyOf(seen, mayLoad)

  return (
    <>
      <PageHeader isLiveRegion head={[head, ' ', safe && <span class="safe">{safe}</span>]} why={why}>
        {mayLoad && <Button {...load} />}
      </PageHeader>
      {isOwner.value && !hasControl && (
        <p class="note">
          {t(
            'Processes can be killed and paused here while <code>bazaar up</code> runs in a terminal. This shop runs in the background: <code>bazaar kill leader</code> does it there.',
          )}
        </p>
      )}
      {processActionError.value && <Banner isAlert more={processActionError.value} />}
      <ProcessList status={seen} />
      {hasOnlySampleProducts.value && <Figures />}
    </>
  )
}

function Figures() {
  const { perSecond, acknowledged, readBack, lost } = loadTestStats.value
  const toRead =
    acknowledged === 0
      ? t('nothing bought here yet')
      : t('{orders} to read back', { orders: formatInteger(acknowledged) })
  return (
    <section aria-label={t('Figures')} class="figures">
      <p>
        <small>{t('Orders a second')}</small>
        <b class="big">{perSecond === 0 ? '–' : formatInteger(perSecond)}</b>
      </p>
      <p>
        <small>{t('Orders lost')}</small>
        <b class="big safe">{readBack === 0 ? '–' : formatInteger(lost)}</b>
        <small>{readBack === 0 ? toRead : t('of {orders} read back', { orders: formatInteger(readBack) })}</small>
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
  const fault = last !== null && (!last.isRecovered || performance.now() - last.atMs < toldMs) ? last : null
  if (!isFrontendReachable.value) {
    const isDoor = fault?.process.startsWith('frontend') === true
    return {
      head: isDoor ? `${doneIn(fault)} ${t('Clients wait.')}` : t('The shop does not answer.'),
      why: t('What was acknowledged is on disk. The page goes on by itself once there is an answer.'),
    }
  }

  const down = replicas.filter(({ role }) => role === 'down').map(({ name }) => name)
  const quorum = Math.floor(replicas.length / 2) + 1
  const given = { quorum: formatInteger(quorum), all: formatInteger(replicas.length) }
  if (leader === null && replicas.length - down.length < quorum) {
    const why = t(
      'Those that are left may not decide alone. Start or resume another; what was acknowledged is on disk.',
    )
    return { head: t('{count} replicas are down. Orders wait.', { count: down.length }), why }
  }
  if (leader === null) {
    return { head: t('Nobody leads. Orders wait.'), why: t('The replicas vote: as a rule that is quick.') }
  }

  const leads = t('{leader} leads.', { leader })
  if (fault !== null) return told(fault, leader)
  if (down.length > 0) {
    const why = t('{quorum} of {all} are enough for an order. When it is back, it catches up.', given)
    return { head: `${leads} ${t('Down: {names}.', { names: down.join(', ') })}`, why }
  }
  if (catalogs.every(({ role }) => role === 'down')) {
    return { head: t('The catalog is down. Orders do not need it.'), why: t('Look-ups wait until it is back.') }
  }

  const kill = mayLoad ? t('Then any one may die: start a load, kill {leader}, and see.', { leader }) : ''
  const why = `${t('An order counts once {quorum} of {all} replicas have written it.', given)} ${kill}`
  return { head: t('{leader} leads, {count} follow.', { leader, count: replicas.length - 1 }), why }
}

const doneIn = ({ process, kind }: ObservedFault): string =>
  kind === 'killed' ? t('{process} was killed.', { process }) : t('{process} was paused.', { process })

function told(fault: ObservedFault, leader: string): Story {
  const { process, wasLeader, isRecovered, clientImpact } = fault
  const was = doneIn(fault)

  // During recovery the message omits who leads, because `leader` may be stale.
  if (!isRecovered) {
    return { head: was, why: t('It is watched how long clients wait until all of them are answered again.') }
  }

  const leads = leader === process ? t('It leads again.') : t('{leader} leads.', { leader })
  const next = wasLeader && leader !== process ? t('{leader} leads now.', { leader }) : `${was} ${leads}`
  if (clientImpact === null) return { head: next, why: `${was} ${t('With a load you see what clients notice.')}` }

  const { lost, longestWaitMs } = clientImpact
  const waited = `${was} ${t('Clients waited {time} at most.', { time: formatElapsedTime(longestWaitMs) })}`
  if (lost === null) return { head: next, why: `${waited} ${t('Every acknowledged order is being read back.')}` }

  return { head: next, safe: t('{lost} orders lost.', { lost }), why: waited }
}
