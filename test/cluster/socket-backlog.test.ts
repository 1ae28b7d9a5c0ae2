import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import t from 'tap'
import { TestShop } from '../support/test-shop.ts'

const skip = spawnSync('ss', ['-V']).status === 0 ? false : 'ss is not installed'

t.test('each socket of the public port has a backlog of 4,096', { skip }, async t => {
  const shop = new TestShop(t)
  await shop.up('--replicas', '1')

  // The third column of a listening socket is its backlog, which the kernel caps at `somaxconn`.
  const sockets = execFileSync('ss', ['-Hltn', `sport = :${new URL(shop.url).port}`], { encoding: 'utf8' })
  const lines = sockets.trim().split('\n')
  const backlogs = new Set(lines.map(line => Number(line.split(/\s+/)[2])))
  const systemLimit = Number(readFileSync('/proc/sys/net/core/somaxconn', 'utf8'))
  t.strictSame([...backlogs], [Math.min(4096, systemLimit)])
})
