import './fixtures/browser-globals.ts'
import t from 'tap'
import { monitoredCluster } from '../src/admin/settings/system/cluster-monitor.ts'
import { lastFault, runProcessAction } from '../src/admin/settings/system/fault-injection.ts'
import { openAdmin } from './fixtures/admin.ts'
import { mockApi } from './fixtures/api.ts'
import { showTab } from './fixtures/timers.ts'

t.test("a killed leader isn't reported as leading again while the status is outdated", async t => {
  const wait = showTab(t)
  let nowMs = 0
  t.intercept(performance, 'now', { value: () => nowMs })
  openAdmin()
  monitoredCluster.value = { leader: 'order-1' }

  mockApi({ data: {} })
  await runProcessAction('order-1', 'kill')
  nowMs = 5000
  await wait(5)
  t.equal(lastFault.value.isRecovered, false)

  monitoredCluster.value = { leader: 'order-2' }
  await wait(1)
  t.equal(lastFault.value.isRecovered, true)
})
