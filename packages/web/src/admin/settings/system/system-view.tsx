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
  const status = clusterStatus.value
  if (status === null) return <h1>{t('Looking at the processes…')}</h1>

  // The load test's orders stay in the history forever, so it's offered only in a shop without real products.
  const canRunLoadTest = hasControl && hasOnlySampleProducts.value
  const loadTestButtonProps = isLoadTestRunning.value
    ? { onClick: stopLoadTest, label: t('Stop the load') }
    : { onClick: startLoadTest, label: t('Start a load'), class: 'main' }
  const { title, highlight, subtitle } = describeCluster(status, canRunLoadTest)

  return (
    <>
      <PageHeader
        isLiveRegion
        title={[title, ' ', highlight && <span class="safe">{highlight}</span>]}
        subtitle={subtitle}
      >
        {canRunLoadTest && <Button {...loadTestButtonProps} />}
      </PageHeader>
      {isOwner.value && !hasControl && (
        <p class="note">
          {t(
            'Processes can be killed and paused here while <code>bazaar up</code> runs in a terminal. This shop runs in the background: <code>bazaar kill leader</code> does it there.',
          )}
        </p>
      )}
      {processActionError.value && <Banner isAlert detail={processActionError.value} />}
      <ProcessList status={status} />
      {hasOnlySampleProducts.value && <LoadTestStats />}
    </>
  )
}

function LoadTestStats() {
  const { perSecond, acknowledged, readBack, lost } = loadTestStats.value
  const unverifiedNote =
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
        <small>
          {readBack === 0 ? unverifiedNote : t('of {orders} read back', { orders: formatInteger(readBack) })}
        </small>
      </p>
    </section>
  )
}

/** How long the header keeps reporting a process that was killed or paused from this view. */
const faultReportMs = 30_000

/** The text of the view's header. `highlight` is good news, such as "0 orders lost." */
type StatusMessage = { title: string; highlight?: string; subtitle: string }

function getRecentFault(): ObservedFault | null {
  const fault = lastFault.value
  if (fault === null) return null
  return !fault.isRecovered || performance.now() - fault.atMs < faultReportMs ? fault : null
}

function describeCluster({ leader, replicas, catalogs }: ClusterStatus, canRunLoadTest: boolean): StatusMessage {
  const fault = getRecentFault()
  if (!isFrontendReachable.value) {
    const wasFrontendKilled = fault?.process.startsWith('frontend') === true
    return {
      title: wasFrontendKilled ? `${describeFault(fault)} ${t('Clients wait.')}` : t('The shop does not answer.'),
      subtitle: t('What was acknowledged is on disk. The page goes on by itself once there is an answer.'),
    }
  }

  const downNames = replicas.filter(({ role }) => role === 'down').map(({ name }) => name)
  const quorum = Math.floor(replicas.length / 2) + 1
  if (leader === null && replicas.length - downNames.length < quorum) {
    return {
      title: t('{count} replicas are down. Orders wait.', { count: downNames.length }),
      subtitle: t(
        'Those that are left may not decide alone. Start or resume another; what was acknowledged is on disk.',
      ),
    }
  }
  if (leader === null) {
    return { title: t('Nobody leads. Orders wait.'), subtitle: t('The replicas vote: as a rule that is quick.') }
  }
  if (fault !== null) return describeRecovery(fault, leader)

  const counts = { quorum: formatInteger(quorum), all: formatInteger(replicas.length) }
  if (downNames.length > 0) {
    return {
      title: `${t('{leader} leads.', { leader })} ${t('Down: {names}.', { names: downNames.join(', ') })}`,
      subtitle: t('{quorum} of {all} are enough for an order. When it is back, it catches up.', counts),
    }
  }
  if (catalogs.every(({ role }) => role === 'down')) {
    return { title: t('The catalog is down. Orders do not need it.'), subtitle: t('Look-ups wait until it is back.') }
  }

  const suggestion = canRunLoadTest ? t('Then any one may die: start a load, kill {leader}, and see.', { leader }) : ''
  return {
    title: t('{leader} leads, {count} follow.', { leader, count: replicas.length - 1 }),
    subtitle: `${t('An order counts once {quorum} of {all} replicas have written it.', counts)} ${suggestion}`,
  }
}

const describeFault = ({ process, kind }: ObservedFault): string =>
  kind === 'killed' ? t('{process} was killed.', { process }) : t('{process} was paused.', { process })

function describeRecovery(fault: ObservedFault, leader: string): StatusMessage {
  const { process, wasLeader, isRecovered, clientImpact } = fault
  const faultText = describeFault(fault)

  // Don't name the leader during recovery, because `leader` may be stale.
  if (!isRecovered) {
    return {
      title: faultText,
      subtitle: t('It is watched how long clients wait until all of them are answered again.'),
    }
  }

  const leaderText = leader === process ? t('It leads again.') : t('{leader} leads.', { leader })
  const title = wasLeader && leader !== process ? t('{leader} leads now.', { leader }) : `${faultText} ${leaderText}`
  if (clientImpact === null) return { title, subtitle: `${faultText} ${t('With a load you see what clients notice.')}` }

  const { lost, longestWaitMs } = clientImpact
  const waitText = `${faultText} ${t('Clients waited {time} at most.', { time: formatElapsedTime(longestWaitMs) })}`
  if (lost === null) return { title, subtitle: `${waitText} ${t('Every acknowledged order is being read back.')}` }

  return { title, highlight: t('{lost} orders lost.', { lost }), subtitle: waitText }
}
