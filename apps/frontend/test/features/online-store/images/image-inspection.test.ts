import t from 'tap'
import { createPng, turnJpeg } from '../../../../../../test/support/images.ts'
import { inspectImage } from '../../../../src/features/online-store/images/inspect.ts'

const fromHex = (text: string) => Buffer.from(text.replaceAll(' ', ''), 'hex')

// The comment segment has an end marker, as a camera's embedded preview does.
const jpeg = fromHex('ffd8 fffe0004ffd9 ffc0000b080002000301011100 ffda0008010100003f00 0102030405 ffd9')

const files = {
  'image/jpeg': jpeg,
  'image/png': createPng(3, 2),
  'image/webp': fromHex('52494646 1a000000 57454250 5650384c 0d000000 2f02400000 0710111188 88fe0700'),
  'image/gif': fromHex('474946383961 0300 0200 800000 111111ffffff 2c 00000000 0300 0200 00 02 02845f 00 3b'),
}

for (const [contentType, bytes] of Object.entries(files)) {
  t.test(`${contentType} is measured, and rejected if it's cut off anywhere`, async t => {
    t.strictSame(inspectImage(bytes), { contentType, width: 3, height: 2 })

    for (let length = 0; length < bytes.length; length++) {
      t.throws(() => inspectImage(bytes.subarray(0, length)), { reason: /^(INVALID|UNSUPPORTED_MEDIA_TYPE)$/ })
    }
  })
}

t.test('a photo has the dimensions that browsers show it with', async t => {
  t.hasStrict(inspectImage(turnJpeg(jpeg)), { width: 2, height: 3 })
  t.hasStrict(inspectImage(Buffer.concat([jpeg, Buffer.from('a motion photo has a video here')])), {
    width: 3,
    height: 2,
  })
})

t.test('other files are rejected with the reason', async t => {
  const huge = createPng(1, 1)
  huge.writeUInt32BE(50_000_001, 16)

  t.throws(() => inspectImage(Buffer.alloc(0)), /the file is empty/)
  t.throws(() => inspectImage(Buffer.from('<svg width="1" height="1"></svg>')), /use a JPEG, PNG, WebP or GIF/)
  t.throws(() => inspectImage(huge), /at most 50 megapixels/)
})
