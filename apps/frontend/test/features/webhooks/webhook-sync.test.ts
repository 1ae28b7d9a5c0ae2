import { recordPaths } from '@bazaar/contract'
import { readLocalWebhooks, type StoredWebhook, updateLocalWebhooks } from '@bazaar/data-directory'
import t from 'tap'
import { waitFor } from '../../../../../test/support/wait.ts'
import { startServers } from '../../fixtures/access-servers.ts'

t.test('a webhook and its removal reach the other server, and its host stays out of the log', async t => {
  const { records, first, second } = await startServers()
  const readProgress = () => records.get(`${recordPaths.webhookProgress}a`)?.value
  const pullUrls = async () => {
    await second.webhooks.pull()
    return (await readLocalWebhooks(second.dataDirectory)).webhooks.map(({ url }) => url)
  }
  const url = 'http://127.0.0.1:1/hook'
  const stuck = { reason: 'connect ECONNREFUSED 127.0.0.1:1' }
  await updateLocalWebhooks(first.dataDirectory, ({ webhooks }) =>
    webhooks.push({ id: 'a', edition: 'a', url, secret: 'whsec_', after: 0, addedAt: 1, stuck } as StoredWebhook),
  )

  const stopped = new AbortController()
  const running = first.webhooks.run(stopped.signal)
  t.teardown(() => {
    stopped.abort()
    return running
  })
  await waitFor('the webhook to be shared', () => readProgress() !== undefined)
  t.strictSame(await pullUrls(), [url])
  t.equal(JSON.parse(readProgress() ?? '').stuck.reason, 'ECONNREFUSED')

  await updateLocalWebhooks(first.dataDirectory, ({ removals }) => removals.push({ id: 'a' }))
  await waitFor('the removal to be shared', () => readProgress() === 'removed')
  t.strictSame(await pullUrls(), [])
  t.equal(records.bodies.size, 0, 'its secret is deleted')
})
