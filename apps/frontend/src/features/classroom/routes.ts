import { BazaarError, maxKeyLength } from '@bazaar/contract'
import { openClassroomFile } from '@bazaar/data-directory'
import type { FastifyRequest } from 'fastify'
import Type, { type TSchema } from 'typebox'
import type { ClassroomParticipant } from '../../auth/access-control.ts'
import { projectorParticipant } from '../../auth/access-control.ts'
import { SessionStore } from '../../auth/session-store.ts'
import type { SupervisorClient } from '../../cluster/supervisor-client.ts'
import { withRetryKey } from '../../http/idempotency-key.ts'
import { pageRoutes } from '../../http/pages.ts'
import { type PublicApp, unscopedPlugin } from '../../http/public-app.ts'
import { publicRoute } from '../../http/route-options.ts'
import { BackgroundTask } from '../../tasks/background-task.ts'
import type { FeatureContext } from '../../wiring/feature-context.ts'
import { ClassroomDemo } from './demo.ts'
import { ClassroomSigner, findMissingOrders } from './receipts.ts'

/** How many orders a student's phone can check in one request, to verify that the shop hasn't lost any. */
const maxOrdersPerCheck = 500

const Text = Type.String({ maxLength: 200 })
const PurchaseRequest = Type.Object({ name: Text }, { additionalProperties: false })

const OrderCheckRequest = Type.Object({
  orders: Type.Array(
    Type.Object({
      number: Type.Integer({ minimum: 1, maximum: Number.MAX_SAFE_INTEGER }),
      key: Type.String({ maxLength: maxKeyLength }),
      receipt: Text,
    }),
    { maxItems: maxOrdersPerCheck },
  ),
})

const ProjectorSignInRequest = Type.Object({ code: Text })
const KillRequest = Type.Object({ name: Text })
const ChallengeRequest = Type.Object({ isOn: Type.Boolean() })

const withBody = <Body extends TSchema>(body: Body) => ({ ...publicRoute, schema: { hide: true, body } })

interface ClassroomRouteDeps
  extends Pick<
    FeatureContext,
    'commands' | 'queries' | 'withIdempotencyKey' | 'events' | 'access' | 'cluster' | 'clock' | 'warn' | 'dataDirectory'
  > {
  supervisor: SupervisorClient
  getUrl: () => string
}

/**
 * The pages and routes of the classroom demo. Students' phones open `/`, and the teacher projects `/class`. The plugin
 * isn't encapsulated, because its hook has to see `GET /events`.
 */
export const classroomRoutes = unscopedPlugin(async (app: PublicApp, deps: ClassroomRouteDeps) => {
  const { commands, queries, withIdempotencyKey, events, access, cluster, clock, warn, supervisor, getUrl } = deps
  const stateFile = await openClassroomFile(deps.dataDirectory)
  const signer = new ClassroomSigner(stateFile.data.secret)
  const demo = new ClassroomDemo({
    cluster,
    supervisor,
    stateFile,
    getUrl,
    publish: state => events.publish('class', state),
  })

  const closing = new AbortController()
  void demo.run(new BackgroundTask('poll the processes', { clock, warn }), closing.signal)
  app.addHook('preClose', async () => closing.abort())

  const sessions = new SessionStore(deps.dataDirectory)
  access.findParticipant = pass => signer.verifyPass(pass)

  const requireParticipant = (request: FastifyRequest): ClassroomParticipant => {
    const { participant } = access.getCaller(request)
    if (participant === undefined) {
      throw new BazaarError('UNAUTHORIZED', 'Authorization must be Bearer with a valid pass for this class')
    }

    return participant
  }

  const requireTeacher = (request: FastifyRequest) => {
    if (requireParticipant(request) !== projectorParticipant) {
      throw new BazaarError('FORBIDDEN', "only the teacher's projector view can do this")
    }
  }

  const measureLatency = async <Result>(action: Promise<Result>): Promise<Result> => {
    const startedAtMs = performance.now()
    const result = await action
    demo.recordLatency(performance.now() - startedAtMs)
    return result
  }

  app.register(pageRoutes, { name: 'class', urls: ['/', '/class'] })

  app.addHook('onRequest', (request, reply, done) => {
    if (request.method === 'GET' && request.routeOptions.url === '/events') {
      demo.addSubscriber(access.getCaller(request).participant, reply.raw)
    }
    done()
  })

  app.post(
    '/class/customers',
    { config: { requires: 'nothing', ignoresInvalidToken: true }, schema: { hide: true } },
    async request => {
      const { participant } = access.getCaller(request)
      const customer = typeof participant === 'number' ? participant : await demo.addCustomer()
      return { data: { customer, pass: signer.createPass(customer), isNew: customer !== participant } }
    },
  )

  app.post('/class/orders', withBody(PurchaseRequest), async (request, reply) => {
    const customer = Number(requireParticipant(request))
    const { name } = request.body

    return withIdempotencyKey(request, reply, async key => {
      const { order } = await measureLatency(commands.submit({ type: 'buy', key, name, quantity: 1 }))
      if (order === undefined) throw new Error(`the leader sold ${name} without returning an order`)

      const { number } = order
      demo.recordOrder(customer, order.name, number)

      return { data: { number, name: order.name, key, receipt: signer.createReceipt({ number, key }) } }
    })
  })

  app.post('/class/checks', withBody(OrderCheckRequest), async request => {
    const verifiedOrders = request.body.orders.filter(order => signer.isValidReceipt(order, order.receipt))
    const lost = await measureLatency(findMissingOrders(queries, verifiedOrders))
    demo.recordOrderCheck(verifiedOrders, lost)
    return { data: { lost } }
  })

  app.post('/class/wall', withBody(ProjectorSignInRequest), async (request, reply) => {
    const pass = await withRetryKey(request, reply, key => sessions.redeemInvitation(request.body.code, key))
    await access.reload()
    return { data: { pass } }
  })

  app.post('/class/kills', withBody(KillRequest), async request => {
    await demo.killReplica(request.body.name, requireParticipant(request))
    return { data: { name: request.body.name } }
  })

  app.put('/class/challenge', withBody(ChallengeRequest), async request => {
    requireTeacher(request)
    demo.isChallengeEnabled = request.body.isOn
    return { data: request.body }
  })
})
