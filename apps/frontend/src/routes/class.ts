import { randomUUID } from 'node:crypto'
import { BazaarError, classNotes, keyLengthMax } from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import type { FastifyRequest } from 'fastify'
import Type from 'typebox'
import type { Visitor } from '../access.ts'
import type { AppParts } from '../app-parts.ts'
import { Lesson } from '../class/lesson.ts'
import { missingOrders, Signatures } from '../class/receipts.ts'
import { idempotencyKey } from '../orders/key.ts'
import { Sessions } from '../sessions.ts'
import type { SupervisorClient } from '../supervisor.ts'
import { about } from './about.ts'
import { servePage } from './page.ts'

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

const open = about({ needs: 'nothing' })

/** Adds the pages and routes of the classroom demo. Students' phones open `/`, and the teacher projects `/class`. */
export function classRoutes(app: Service, parts: AppParts, supervisor: SupervisorClient, url: () => string): void {
  const { commands, queries, underKey, events, access } = parts
  const notes = classNotes(parts.data)
  const signatures = new Signatures(notes.data.secret)
  const lesson = new Lesson({ ...parts, supervisor, notes, url, publish: state => events.publish('class', state) })
  app.addHook('preClose', async () => endWatch())

  const endWatch = lesson.watch()

  const sessions = new Sessions(parts.data)
  access.visitorWith = pass => signatures.customerWith(pass)

  const known = (request: FastifyRequest): Visitor => {
    const { visitor } = access.callerOf(request)
    if (visitor === undefined) {
      throw new BazaarError('UNAUTHORIZED', 'Authorization must be Bearer with a pass of this class')
    }

    return visitor
  }

  const teacher = (request: FastifyRequest) => {
    if (known(request) !== 'wall') throw new BazaarError('FORBIDDEN', 'this is for the teacher at the wall')
  }

  const timed = async <Result>(action: Promise<Result>): Promise<Result> => {
    const beganMs = performance.now()
    const result = await action
    lesson.waited(performance.now() - beganMs)
    return result
  }

  servePage(app, '/', () => 'class')
  servePage(app, '/class', () => 'class')
  app.addHook('onRequest', (request, reply, done) => {
    if (request.method === 'GET' && request.routeOptions.url === '/events') {
      lesson.enter(access.callerOf(request).visitor, reply.raw)
    }
    done()
  })

  app.post('/class/customers', about({ needs: 'nothing', takesAnyToken: true }), async request => {
    const { visitor } = access.callerOf(request)
    const customer = typeof visitor === 'number' ? visitor : lesson.join()
    return { data: { customer, pass: signatures.passOf(customer), isNew: customer !== visitor } }
  })

  app.post('/class/orders', { ...open, schema: { body: OnePurchase } }, async (request, reply) => {
    const customer = Number(known(request))
    const { name } = request.body
    return underKey(request, reply, async key => {
      const { order } = await timed(commands.submit({ type: 'buy', key, name, quantity: 1 }))
      if (order === undefined) throw new Error(`the leader sold ${name} without an order`)
      const { number } = order
      lesson.ordered(customer, order.name, number)

      return { data: { number, name: order.name, key, receipt: signatures.receiptOf({ number, key }) } }
    })
  })

  app.post('/class/checks', { ...open, schema: { body: Held } }, async request => {
    const good = request.body.orders.filter(order => signatures.isReceipt(order, order.receipt))
    const lost = await timed(missingOrders(queries, good))
    lesson.checked(good, lost)
    return { data: { lost } }
  })

  app.post('/class/wall', { ...open, schema: { body: Code } }, async request => {
    const key = idempotencyKey(request.headers['idempotency-key']) ?? randomUUID()
    const pass = await sessions.enter(request.body.code, key)
    await access.renew()
    return { data: { pass } }
  })

  app.post('/class/kills', { ...open, schema: { body: Victim } }, async request => {
    await lesson.kill(request.body.name, known(request))
    return { data: { name: request.body.name } }
  })

  app.put('/class/challenge', { ...open, schema: { body: Challenge } }, async request => {
    teacher(request)
    lesson.isChallenge = request.body.isOn
    return { data: request.body }
  })
}
