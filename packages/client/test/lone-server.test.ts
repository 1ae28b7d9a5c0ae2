import t from 'tap'
import { isAloneWithoutRecords } from '../src/services/lone-server.ts'

const fail = () => Promise.reject(new Error('no response'))
const createReplica = ({ role = 'leader', format = 5, servers = [{}] as object[] | null } = {}) => ({
  status: async () => ({ role, format }),
  servers: async () => servers,
})

for (const [name, replicas, expected] of [
  ['a lone leader, beside a replica that is down', [{ status: fail }, createReplica()], true],
  [
    'a log with records, and a late follower',
    [createReplica({ format: 6 }), createReplica({ role: 'follower' })],
    false,
  ],
  ['two servers', [createReplica({ servers: [{}, {}] })], false],
  ['a cluster', [createReplica({ servers: null })], false],
  ['a database that is down', [{ ...createReplica(), servers: fail }], false],
] as const) {
  t.test(name, async t => t.equal(await isAloneWithoutRecords(replicas as never), expected))
}
