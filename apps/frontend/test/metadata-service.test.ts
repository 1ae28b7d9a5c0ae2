// systemd lets a frontend that backs up with its instance's role reach the metadata service, so its guards must not.
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { openDestination, parseS3Settings } from '@bazaar/backup'
import t from 'tap'
import { mockModule } from '../../../test/support/mock-module.ts'

const guardUrl = import.meta.resolve('@bazaar/client/address-guard')
const { isPrivateAddress, rejectMetadataService } = await import(`${guardUrl}?original`)

// Only the guards themselves see the real addresses. For everything that could connect, loopback stands for them.
await mockModule(guardUrl, {
  rejectMetadataService: addresses => {
    if (addresses.some(({ address }) => address === '127.0.0.1')) throw new Error('the mock metadata service')
  },
})
const { downloadImage } = await import('../../../packages/client/src/outbound/image-download.ts')
const { createSmtpTransport } = await import('../src/features/online-store/email/delivery/smtp.ts')
const { postWebhookEvent } = await import('../src/features/webhooks/delivery.ts')

t.test('both guards know the metadata service', async t => {
  for (const address of ['169.254.169.254', '::ffff:169.254.169.254', '::ffff:a9fe:a9fe', 'FD00:EC2:0::254']) {
    t.ok(isPrivateAddress(address), address)
    t.throws(() => rejectMetadataService([{ address: '192.0.2.7' }, { address }]), /metadata service/, address)
  }

  t.doesNotThrow(() => rejectMetadataService([{ address: '10.0.0.1' }, { address: '127.0.0.1' }]))
})

t.test("every request to a user's address asks a guard before it connects", async t => {
  let connectionCount = 0
  const server = createServer(socket => {
    connectionCount++
    socket.destroy()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close())
  const { port } = server.address() as AddressInfo
  const url = `https://127.0.0.1:${port}/`

  const postTo = (mayBeInside: boolean) => postWebhookEvent({ url, mayBeInside, secret: 'whsec_' }, {})
  await t.rejects(postTo(false), /own network/, 'a webhook')
  await t.rejects(postTo(true), /mock metadata service/, 'a webhook that may use the private network')

  await t.rejects(downloadImage(url), /private address/, 'an image')

  const bucket = parseS3Settings({ endpoint: url, bucket: 'shop', accessKeyId: 'id', secretAccessKey: 'secret' })
  await t.rejects(openDestination(bucket, { isPublicOnly: true }), { problem: 'private-address' }, "the admin's bucket")

  const transporter = createSmtpTransport({ host: '127.0.0.1', port, from: 'shop@shop.example' })
  t.teardown(() => transporter.close())
  await t.rejects(transporter.verify(), /mock metadata service/, 'testing a mail server')
  await t.rejects(transporter.sendMail({ to: 'buyer@shop.example' }), /mock metadata service/, 'sending an email')

  t.equal(connectionCount, 0)
})
