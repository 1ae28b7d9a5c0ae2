// A model of a shop writes backups and change files, and `restore` has to bring back any moment of its history.
import t from 'tap'
import { Random } from '../../../test/simulation/random.ts'
import { getModelRuns } from '../../../test/support/model-runs.ts'
import { setNow } from '../../../test/support/set-now.ts'
import { atMinute, ShopWithChanges, untilMinute } from './changes-fixture.ts'

const { seed, numRuns } = getModelRuns(2)

class History {
  readonly shop: ShopWithChanges
  readonly #random: Random
  /** The true time in minutes, and the orders that the shop had from each time on. */
  now = 1
  readonly states = [{ since: 0, orders: ['1'] }]
  /** A time in one of these spans may be refused, because the shop's clock was wrong or its history was rewritten. */
  readonly unknownSpans: [number, number][] = []
  #nextNumber = 2
  #minutesAhead = 0

  constructor(shop: ShopWithChanges, random: Random) {
    this.shop = shop
    this.#random = random
  }

  get orders(): string[] {
    return this.states.at(-1).orders
  }

  pickTime(): number {
    return 1.5 + this.#random.nextInt(this.now)
  }

  sell(): void {
    const number = this.#nextNumber++
    const time = ++this.now + this.#minutesAhead
    this.shop.addOrder(number, { at: atMinute(time) })
    this.states.push({ since: this.now, orders: [...this.orders, String(number)] })
    this.shop.saveBody(time, `buyers/${Math.floor(number / 100)}`, { [number]: { note: 'a customer' } })
  }

  /** Several orders in one file are an outage. */
  sellAndSend(): void {
    for (let count = this.#random.nextInt(4); count >= 0; count--) this.sell()
    if (this.#random.chance(0.3)) this.shop.beginRun()
    this.shop.send(++this.now + this.#minutesAhead)
  }

  async backUp(): Promise<void> {
    const time = ++this.now + this.#minutesAhead
    this.shop.saveBody(time, 'backup-progress', { shopId: 'a', destinations: {} })
    await this.shop.backUp(time)
    this.shop.saveBody(time + 0.1, 'backup-progress', { shopId: 'a', destinations: {} })
    this.shop.send(time + 0.1)
  }

  async runAhead(): Promise<void> {
    const start = Math.floor(this.now) - 1
    this.#minutesAhead = this.#random.pick([20, 600, 100_000])
    this.sellAndSend()
    if (this.#random.chance(0.5)) await this.backUp()
    this.#minutesAhead = 0

    this.sellAndSend()
    this.unknownSpans.push([start, this.now])
  }

  /** Returns the arguments that undo it. */
  async replaceWith(orders: string[], ...args: string[]): Promise<string[]> {
    const { shop } = this
    shop.install()
    shop.output = ''
    await shop.runFrom(...args)
    shop.adoptRestoredShop()

    const nextNumber = Number(/gets number (\d+)/.exec(shop.output)[1])
    if (nextNumber < this.#nextNumber) throw new Error(`the number ${nextNumber} is used twice`)
    this.#nextNumber = nextNumber

    const undo = /restore (.* --replace) --data /.exec(shop.output)?.[1].split(' ')
    this.states.push({ since: this.now + 1, orders })
    await this.backUp()
    return undo
  }

  ordersAt(time: number): string[] {
    return this.states.findLast(({ since }) => since <= time).orders
  }

  isUnknown(time: number): boolean {
    return this.unknownSpans.some(([start, end]) => time > start && time < end)
  }
}

for (let run = 0; run < numRuns; run++) {
  t.test(`every restore has exactly the orders of its moment, or is refused (SEED=${seed + run})`, async t => {
    const random = new Random(seed + run)
    const history = new History(await ShopWithChanges.create(), random)
    const { shop } = history
    setNow(t, () => atMinute(history.now + 1))

    const goBack = async () => {
      const [time, before] = [history.pickTime(), history.orders]
      if (history.isUnknown(time)) return

      const undo = await history.replaceWith(history.ordersAt(time), shop.root, '--replace', ...untilMinute(time))
      t.strictSame(shop.listOrders(), history.orders, `going back to minute ${time}`)
      if (undo === undefined || random.chance(0.5)) return

      history.sellAndSend()
      await history.replaceWith(before, ...undo)
      t.strictSame(shop.listOrders(), before, 'undoing that')
    }

    const actions = [history.sellAndSend, history.sellAndSend, history.backUp, history.runAhead, goBack]
    for (let step = 0; step < 12; step++) await random.pick(actions).call(history)

    for (let count = 0; count < 10; count++) {
      const time = history.pickTime()
      const orders = await shop.restoreOrders(shop.root, ...untilMinute(time)).catch(error => error.message)

      if (history.isUnknown(time) && typeof orders === 'string') t.match(orders, 'nothing was restored')
      else t.strictSame(orders, history.ordersAt(time), `minute ${time}`)
    }

    t.strictSame(await shop.restoreOrders(), history.orders, 'the latest state')
  })
}
