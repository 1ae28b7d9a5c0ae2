import t from 'tap'
import { ServerList } from '../../src/postgres-log/log/server-list.ts'

const upgraded = (number: number, host: string, address = host) => [
  `bazaar order-${number} 1.4.0 ${host} reads format 9`,
  host,
  '',
  false,
  false,
  true,
  address,
]
const older = (number: number, address: string) => [
  `bazaar order-${number} reads format 9`,
  null,
  '',
  false,
  false,
  true,
  address,
]

async function list(...rows: unknown[][]): Promise<string[]> {
  const servers = await new ServerList().read({ query: async () => ({ rows }) } as never)
  return servers.map(({ host, version }) => `${host} ${version}`)
}

t.test("an older server's replica doesn't take the place of one that is down", async t => {
  t.strictSame(await list(upgraded(2, 'a'), older(1, 'b')), ['a 1.4.0', 'null null'])

  const pooled = [
    upgraded(2, 'a', 'pooler'),
    upgraded(3, 'a', 'pooler'),
    ...[1, 2, 3].map(number => older(number, 'pooler')),
  ]
  t.strictSame(await list(...pooled), ['a 1.4.0', 'null null'])
})

t.test('a server in the middle of its upgrade is listed once, as not upgraded', async t => {
  t.strictSame(await list(older(1, 'a'), upgraded(2, 'a'), older(3, 'a'), older(1, 'b')), ['a null', 'null null'])
})
