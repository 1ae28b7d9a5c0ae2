import { finished } from 'node:stream/promises'
import { systemClock, waitAtMost } from '@bazaar/contract'
import { TurnQueue } from '@bazaar/service'
import type { FastifyReply } from 'fastify'
import type { PublicApp } from '../../../http/public-app.ts'

/** Storing an image takes several times its size in memory. A waiting upload takes none, because it isn't read yet. */
const uploadLimits = { maxRunning: 4, maxWaiting: 256, subject: 'uploads' }

/** An upload that is still arriving after this long goes on, but no longer keeps the next one from being read. */
const maxReadingTurnMs = 250

/** Limits how many uploads to the routes of this scope are read at once, and how many are stored at once. */
export function takeUploadsInTurns(scope: PublicApp): void {
  const reading = new TurnQueue(uploadLimits)
  const storing = new TurnQueue(uploadLimits)

  scope.addHook('preParsing', (request, reply) =>
    waitForTurn(reading, async () => {
      const responded = waitForResponse(reply)
      await waitAtMost(systemClock, maxReadingTurnMs, responded)

      // An upload that has arrived is in memory, so it keeps its turn until it's stored.
      if (request.raw.complete) await responded
    }),
  )
  scope.addHook('preHandler', (_request, reply) => waitForTurn(storing, () => waitForResponse(reply)))
}

/** Resolves once the turn begins. The turn lasts until `waitForEnd` resolves. */
function waitForTurn(queue: TurnQueue, waitForEnd: () => Promise<void>): Promise<void> {
  return new Promise((resolve, reject) => {
    const begin = () => {
      resolve()
      return waitForEnd()
    }

    queue.run(begin).catch(reject)
  })
}

/** Also resolves if the client has disconnected. */
const waitForResponse = (reply: FastifyReply): Promise<void> => finished(reply.raw).catch(() => {})
