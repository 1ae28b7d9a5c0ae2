import { once } from 'node:events'
import { CoalescedCall, recordPaths } from '@bazaar/contract'
import type { SharedState } from '../../../records/shared-state.ts'
import { type BackgroundDeps, BackgroundTask } from '../../../tasks/background-task.ts'
import type { LegacyImport } from '../legacy/file-import.ts'
import type { Listings } from './listings.ts'

/** The pause between attempts, for example while another server has the leader. */
const retryPauseMs = 250

interface GroupingDeps extends BackgroundDeps {
  readonly shared: SharedState
  readonly legacy: LegacyImport
  readonly listings: Listings
}

/** Saves an older store's groups as listings, once any server has imported its files. A paused shop does that, too. */
export async function saveTitleGroups(deps: GroupingDeps, signal: AbortSignal): Promise<void> {
  const { shared, legacy, listings } = deps
  const task = new BackgroundTask("save the store's product groups as listings", deps)
  const isNeeded = () => listings.directory.groupsByTitle && legacy.currentFiles === null

  const saveIfLeader = () => shared.jobs.isLeaderLocal && listings.editor.saveTitleGroups()
  const saving = new CoalescedCall(() => task.repeat({ intervalMs: retryPauseMs, signal, isNeeded }, saveIfLeader))
  const unsubscribe = shared.records.subscribe(recordPaths.listingState, () => void saving.run())

  await saving.run()
  if (!signal.aborted) await once(signal, 'abort')

  // This call only waits for an attempt that is still running.
  unsubscribe()
  await saving.run()
}
