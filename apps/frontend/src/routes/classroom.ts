import { randomUUID } from 'node:crypto'
import { BazaarError, keyLengthMax } from '@bazaar/contract'
import { openClassroomFile } from '@bazaar/data-directory'
import type { Service } from '@bazaar/service'
import type { FastifyRequest } from 'fastify'
import Type from 'typebox'
import type { AppDeps } from '../app-deps.ts'
import type { ClassroomParticipant } from '../auth/access-control.ts'
import { SessionStore } from '../auth/session-store.ts'
import { ClassroomDemo } from '../classroom/demo.ts'
import { ClassroomSigner, findMissingOrders } from '../classroom/receipts.ts'
import type { SupervisorClient } from '../cluster/supervisor-client.ts'
import { parseIdempotencyKey } from '../http/idempotency-key.ts'
import { routeOptions } from '../http/route-options.ts'
import { servePage } from './web.ts'

/** How many orders a student's phone may look up in one request, to verify that the shop has lost none. */
const heldMax = 500

const Text = Type.String({ maxLength: 200 })
const OnePurchase = Type.Object({ name: Text }, { additionalProperties: false })

const Held = Type.Object({
  orders: Type.Array(
    Type.Object({
      number: Type.Integer({ minimum: 1, maximum: Number.MAX_SAFE_INTEGER }),
      key: Type.String({ maxLength: keyLengthMax }),
      receipt: Text,
    }),
    { maxItems: heldMax },
  ),
})

const Code = Type.Object({ code: Text })
const Victim = Type.Object({ name: Text })
const Challenge = Type.Object({ isOn: Type.Boolean() })

const open = routeOptions({ requires: 'nothing' })

/** Adds the pages and routes of the classroom demo. Students' phones open `/`, and the teacher projects `/class`. */
export function registerClassroomRoutes(
  app: Service,
  parts: AppDeps,
  supervisor: SupervisorClient,
  url: () => string,
): void {
  const { commands, queries, withIdempotencyKey, events, access } = parts
  const notes = openClassroomFile(parts.dataDirectory)
  const signatures = new ClassroomSigner(notes.data.secret)
  const lesson = new ClassroomDemo({
    ...parts,
    supervisor,
    stateFile: notes,
    getUrl: url,
    publish: state => events.publish('class', state),
  })
  app.addHook('preClose', async () => endWatch())

  const endWatch = lesson.startPolling()

  const sessions = new SessionStore(parts.dataDirectory)
  access.findParticipant = pass => signatures.verifyPass(pass)

  const known = (request: FastifyRequest): ClassroomParticipant => {
    const { participant } = access.getCaller(request)
    if (participant === undefined) {
      throw new BazaarError('UNAUTHORIZED', 'Authorization must be Bearer with a pass of this class')
    }

    return participant
  }

  const teacher = (request: FastifyRequest) => {
    if (known(request) !== 'wall') throw new BazaarError('FORBIDDEN', 'this is for the teacher at the wall')
  }

  const timed = async <Result>(action: Promise<Result>): Promise<Result> => {
    const beganMs = performance.now()
    const result = await action
    lesson.recordLatency(performance.now() - beganMs)
    return result
  }

  servePage(app, '/', () => 'class')
  servePage(app, '/class', () => 'class')
  app.addHook('onRequest', (request, reply, done) => {
    if (request.method === 'GET' && request.routeOptions.url === '/events') {
      lesson.addSubscriber(access.getCaller(request).participant, reply.raw)
    }
    done()
  })

  app.post('/class/customers', routeOptions({ requires: 'nothing', ignoresInvalidToken: true }), async request => {
    const { participant } = access.getCaller(request)
    const customer = typeof participant === 'number' ? participant : lesson.addCustomer()
    return { data: { customer, pass: signatures.createPass(customer), isNew: customer !== participant } }
  })

  app.post('/class/orders', { ...open, schema: { body: OnePurchase } }, async (request, reply) => {
    const customer = Number(known(request))
    const { name } = request.body
    return withIdempotencyKey(request, reply, async key => {
      const { order } = await timed(commands.submit({ type: 'buy', key, name, quantity: 1 }))
      if (order === undefined) throw new Error(`the leader sold ${name} without an order`)
      const { number } = order
      lesson.recordOrder(customer, order.name, number)

      return { data: { number, name: order.name, key, receipt: signatures.createReceipt({ number, key }) } }
    })
  })

  app.post('/class/checks', { ...open, schema: { body: Held } }, async request => {
    const good = request.body.orders.filter(order => signatures.isValidReceipt(order, order.receipt))
    const lost = await timed(findMissingOrders(queries, good))
    lesson.recordOrderCheck(good, lost)
    return { data: { lost } }
  })

  app.post('/class/wall', { ...open, schema: { body: Code } }, async request => {
    const key = parseIdempotencyKey(request.headers['idempotency-key']) ?? randomUUID()
    const pass = await sessions.redeemInvitation(request.body.code, key)
    await access.reload()
    return { data: { pass } }
  })

  app.post('/class/kills', { ...open, schema: { body: Victim } }, async request => {
    await lesson.killReplica(request.body.name, known(request))
    return { data: { name: request.body.name } }
  })

  app.put('/class/challenge', { ...open, schema: { body: Challenge } }, async request => {
    teacher(request)
    lesson.isChallengeEnabled = request.body.isOn
    return { data: request.body }
  })
}
