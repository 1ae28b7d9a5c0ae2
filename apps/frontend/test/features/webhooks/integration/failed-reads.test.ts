import { localFilePath, updateLocalWebhooks } from '@bazaar/data-directory'
import t from 'tap'
import { createTempDirectory } from '../../../../../../test/support/temp-directory.ts'
import { waitFor } from '../../../../../../test/support/wait.ts'
import { WebhookSender } from '../../../../src/features/webhooks/sender.ts'
import { unreadable } from '../../../fixtures/failed-reads.ts'

t.test('webhooks are loaded although the first read fails', async t => {
  const dataDirectory = createTempDirectory()
  const hook = { id: 'a', edition: 'a', url: 'http://127.0.0.1:1/', after: 0, stuck: { isStopped: true } }
  await updateLocalWebhooks(dataDirectory, ({ webhooks }) => webhooks.push(hook as never))

  unreadable.add(localFilePath(dataDirectory, 'webhooks'))
  const shutdown = new AbortController()
  const sender = new WebhookSender({ dataDirectory, warn: () => unreadable.clear() } as never)
  const running = sender.run(shutdown.signal)
  await waitFor('the webhook', () => sender.failingCount === 1)
  t.equal(unreadable.size, 0, 'a read has failed')

  shutdown.abort()
  await running
})
