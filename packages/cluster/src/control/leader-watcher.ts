import { setTimeout as sleep } from 'node:timers/promises'
import type { SupervisorNotice } from '../supervisor/managed-process.ts'
import type { Supervisor } from '../supervisor/supervisor.ts'
import type { ClusterControl } from './control.ts'

/** The leader is only displayed, so checking twice a second is fast enough, and less often while nothing changes. */
const fastTickMs = 500
const idleTickMs = 2000

/** An election is likely after a process starts, dies, or is paused, so every tick polls for this many ticks. */
const fastPollTicks = 20

/** While all processes are stable, a poll comes only every 30 seconds, because it wakes every process. */
const ticksPerIdlePoll = 15

/** Reports the first leader and every leader change until the shop stops. */
export async function watchLeader(
  supervisor: Supervisor,
  { status }: ClusterControl,
  onNotice: (notice: SupervisorNotice) => void,
) {
  let lastLeader: string | null = null
  let previousStates = ''
  let fastTicksLeft = 0

  for (let tick = 0; !supervisor.isStopping; tick++) {
    const states = supervisor.processes.map(({ pid, state }) => `${pid} ${state}`).join()
    if (states !== previousStates) fastTicksLeft = fastPollTicks
    previousStates = states

    const shouldPoll = fastTicksLeft > 0 || tick % ticksPerIdlePoll === 0
    if (fastTicksLeft > 0) fastTicksLeft -= 1

    if (shouldPoll) {
      const { leader, processes } = await status()
      if (leader !== null && leader !== lastLeader && !supervisor.isStopping) {
        lastLeader = leader
        const term = processes.find(({ name }) => name === leader)?.term ?? 0
        onNotice({ type: 'leader', name: leader, term })
      }
    }

    await sleep(fastTicksLeft > 0 ? fastTickMs : idleTickMs, undefined, { ref: false })
  }
}
