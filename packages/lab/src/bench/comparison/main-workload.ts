import type { Order } from '@bazaar/contract'
import { progress } from '@bazaar/terminal'
import { type CheckoutClient, createCheckoutClient } from '../../workload/checkout-client.ts'
import type { CleanupStack } from '../../workload/cleanup.ts'
import { Experiment } from '../../workload/experiment.ts'
import { StallDetector } from '../../workload/stall-detector.ts'
import { estimateRatio, minSlicesForCi95 } from '../../workload/statistics.ts'
import { countSlices, runInSlices } from '../../workload/time-slices.ts'
import { compareStock, computeExpectedStock, verifyOrders } from '../../workload/verification.ts'
import { benchDefaults } from '../bench-options.ts'
import type { ServerUnderTest } from '../load-generator.ts'

export type MainWorkloadResult = Awaited<ReturnType<typeof runMainWorkload>>
export type MainWorkloadRun = MainWorkloadResult['runs'][number]

/** The compared servers, named as in the JSON report. `usualOnTwo` is the reference service with a standby. */
type ComparedServers = Record<'bazaar' | 'usual' | 'usualOnTwo', Pick<ServerUnderTest, 'url' | 'nextKey'>>

interface MainWorkloadOptions {
  products: readonly string[]
  /** How long each server is measured at each order probability. */
  seconds: number
  seed: number
}

const probabilities = benchDefaults.p.split(',').map(Number)
const maxWarmUpSeconds = 10

/**
 * Runs the workload of a plain `bazaar bench` on each server, in alternating time slices: five clients look up a random
 * product and then order it with probability p. Afterward, it verifies every order and the stock on each server.
 */
export async function runMainWorkload(servers: ComparedServers, options: MainWorkloadOptions, cleanup: CleanupStack) {
  const bazaar = await connectClients(servers.bazaar, options, cleanup)
  const usual = await connectClients(servers.usual, options, cleanup)
  const usualOnTwo = await connectClients(servers.usualOnTwo, options, cleanup)

  const warmUps = [bazaar, usual, usualOnTwo].map(server => server.createLoad(0.5))
  const warmUpSeconds = Math.min(maxWarmUpSeconds, 2 * options.seconds)
  progress.startTimedStage('warming up', warmUps.length * warmUpSeconds)
  await runInSlices([warmUps], { iterations: Infinity, seconds: warmUpSeconds }, minSlicesForCi95)

  const loads = probabilities.map(p => ({
    p,
    bazaar: bazaar.createLoad(p),
    usual: usual.createLoad(p),
    usualOnTwo: usualOnTwo.createLoad(p),
  }))
  const groups = loads.map(load => [load.bazaar, load.usual, load.usualOnTwo])

  const length = { iterations: Infinity, seconds: options.seconds }
  const iterationMs = Math.max(...warmUps.map(warmUp => getStats(warmUp).lookupAndOrder.mean ?? 0))
  progress.startTimedStage('measuring', groups.flat().length * options.seconds)
  await runInSlices(groups, length, countSlices(length, iterationMs))

  return {
    clients: benchDefaults.clients,
    products: options.products.length,
    seed: options.seed,
    runs: loads.map(load => ({
      p: load.p,
      bazaar: getStats(load.bazaar),
      usual: getStats(load.usual),
      usualOnTwo: getStats(load.usualOnTwo),
      /** The reference service's mean latency divided by Bazaar's. */
      speedups: {
        usual: estimateRatio(load.usual.slices, load.bazaar.slices),
        usualOnTwo: estimateRatio(load.usualOnTwo.slices, load.bazaar.slices),
      },
    })),
    verified: { bazaar: await bazaar.verify(), usual: await usual.verify(), usualOnTwo: await usualOnTwo.verify() },
  }
}

function getStats(experiment: Experiment) {
  const { lookupAndOrder, lookup, order, cacheHitRatio, errorMessages, refused, soldOut } = experiment.getResult()
  if (errorMessages.length > 0) throw new Error(errorMessages[0])
  if (refused + soldOut > 0) throw new Error('a product sold out during the benchmark. Rerun with fewer --seconds')

  return { lookupAndOrder, lookup, order, cacheHitRatio: cacheHitRatio ?? 0 }
}

async function connectClients(
  { url, nextKey }: ComparedServers['bazaar'],
  { products, seed }: MainWorkloadOptions,
  cleanup: CleanupStack,
) {
  const clients = Array.from({ length: benchDefaults.clients }, () => createCheckoutClient(url))
  for (const { close } of clients) cleanup.add(close)

  const firstClient = clients[0] as CheckoutClient
  const initialProducts = await firstClient.products()
  const orders: Order[] = []

  // A client's choices depend only on the seed and its index, so every server gets the same sequence of requests.
  const createLoad = (p: number) =>
    new Experiment(clients, {
      p,
      seed,
      products,
      orders,
      nextKey,
      ratePerSecond: null,
      stallDetector: new StallDetector(0),
    })

  const verify = async () => ({
    ...(await verifyOrders(clients, orders)),
    stock: compareStock(computeExpectedStock(initialProducts, orders), await firstClient.products()),
  })

  return { createLoad, verify }
}
