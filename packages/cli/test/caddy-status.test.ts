import t from 'tap'
import { mockModule } from '../../../test/support/mock-module.ts'

const data = '/var/lib/bazaar'
const frontendUnit = '/etc/systemd/system/bazaar-frontend-1.service'

const createInstance = () => ({
  kind: 'units',
  caddyState: 'failed',
  files: {
    [frontendUnit]: 'Environment="BAZAAR_PUBLIC_URL=https://shop.example"\n',
    '/etc/caddy/Caddyfile': '{\n\tadmin off\n}\n\nshop.example {\n\timport shop\n}\n',
  } as Record<string, string>,
})
let server = createInstance()

await mockModule(import.meta.resolve('../../cluster/src/systemd/systemctl.ts'), {
  readUnitProperty: (unit: string, name: string) =>
    `${unit} ${name}` === 'caddy ActiveState' ? server.caddyState : '',
})
await mockModule(import.meta.resolve('../../cluster/src/systemd/unit-files.ts'), {
  readDeployedUnits: (directory: string) => (server.kind === 'units' && directory === data ? {} : null),
  readIfPermitted: (path: string) => server.files[path] ?? '',
})
await mockModule(import.meta.resolve('../src/systemd/service-unit.ts'), {
  findInstalledUnit: (directory: string) => (server.kind === 'service' && directory === data ? {} : null),
})
const { describeCaddyProblem } = await import('../src/systemd/caddy-status.ts')

const problem =
  'Caddy is down, so nobody can reach https://shop.example; start it with: sudo systemctl start caddy\n' +
  '  if that fails, view its log with: sudo journalctl -u caddy'

t.beforeEach(() => {
  server = createInstance()
})

t.test("an instance with a domain reports a Caddy that doesn't run, but not one whose state is unknown", async t => {
  const expected = { failed: problem, inactive: problem, activating: problem, active: null, reloading: null, '': null }
  for (const [state, description] of Object.entries(expected)) {
    server.caddyState = state
    t.equal(describeCaddyProblem(data), description, state)
  }
})

t.test("an instance doesn't need Caddy once its domain is removed, or behind another proxy", async t => {
  server.files[frontendUnit] = 'Environment="BAZAAR_PORT=80"\n'
  t.equal(describeCaddyProblem(data), null)

  server.files[frontendUnit] = 'Environment="BAZAAR_PUBLIC_URL=https://other.example"\n'
  t.equal(describeCaddyProblem(data), null)
})

t.test("a service with a domain reports Caddy too, but another shop on its server doesn't", async t => {
  Object.assign(server, { kind: 'service', files: {} })
  t.equal(describeCaddyProblem(data), null)

  server.files['/etc/caddy/bazaar.caddy'] = 'shop.example {\n}\n'
  t.equal(describeCaddyProblem(data), problem)
  t.equal(describeCaddyProblem('/srv/other'), null)
})
