import { setTimeout as sleep } from 'node:timers/promises'
import type { ClusterControl } from './control.ts'
import type { SupervisorNotice } from './managed-process.ts'
import type { Supervisor } from './supervisor.ts'

/** The interval between checks for a new leader. The result is used only for display, so half a second is fast enough. */
const watchIntervalMs = 500

/** After a process starts, dies or is paused, an election is likely. So the leader is polled on each of this many ticks. */
const attentiveIntervals = 20

/** While all processes are stable, only every tenth timer tick polls for the leader, because polls wake idle processes. */
const quietIntervals = 10

/** Reports the first leader, and later each new leader, until the shop closes. */
export async function watchLeader(
  supervisor: Supervisor,
  { status }: ClusterControl,
  onNotice: (notice: SupervisorNotice) => void,
) {
  let known: string | null = null
  let seen = ''
  let attentive = 0

  for (let interval = 0; !supervisor.isStopping; interval++) {
    const now = supervisor.processes.map(({ pid, state }) => `${pid} ${state}`).join()
    if (now !== seen) attentive = attentiveIntervals
    seen = now

    if (attentive-- > 0 || interval % quietIntervals === 0) {
      const { leader, processes } = await status()
      if (leader !== null && leader !== known && !supervisor.isStopping) {
        known = leader
        onNotice({ type: 'leader', name: leader, term: processes.find(({ name }) => name === leader)?.term ?? 0 })
      }
    }

    await sleep(watchIntervalMs, undefined, { ref: false })
  }
}
