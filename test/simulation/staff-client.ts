import type { ShopperOptions } from './shopper.ts'

type StaffClientOptions = Pick<ShopperOptions, 'shop' | 'instance' | 'random' | 'productNames' | 'thinkTimeMs'>

/** A simulated integration that keeps looking up products with a token. */
export class StaffClient {
  readonly #options: StaffClientOptions
  #isStopped = false
  /** Whether the client has stopped and has no request in flight. */
  isFinished = false

  constructor(options: StaffClientOptions) {
    this.#options = options
  }

  /** Stops the client once its current request has finished. */
  stop(): void {
    this.#isStopped = true
  }

  async run(): Promise<void> {
    const { shop, instance, random, productNames, thinkTimeMs } = this.#options
    while (!this.#isStopped) {
      await instance.resolveAfter(random.between(0, thinkTimeMs), () => undefined)
      await shop.getProduct(random.pick(productNames))
    }

    this.isFinished = true
  }
}
