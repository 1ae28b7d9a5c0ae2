// Mixes exchanges, returns, cancellations, retries, and lost log entries, and follows each physical piece beside the
// shop. To repeat one sequence, set SEED to the number that a failure prints.
import type { Command, OrderChange } from '@bazaar/contract'
import t from 'tap'
import { createReplacement, type ShirtSale, sellShirts } from '../../apps/order/test/fixtures/shirt-sale.ts'
import { checkLinearizability } from '../../packages/lab/src/consistency/check-linearizability.ts'
import { Dice } from '../support/order-model/dice.ts'

const sequenceCount = 120
const stepsPerSequence = 16
const skus = ['S', 'M', 'L', 'Cap']

/** A piece that has left the shelf. `price` is what the customer paid for it, or for the piece that it replaces. */
interface Piece {
  sku: string
  sender: number
  price: number
  /** The replacement that was sent for it, while the customer has yet to send it back. */
  replacedBy?: number
}

class Sequence {
  readonly commands: Command[] = []
  readonly #dice: Dice
  readonly #sale: ShirtSale
  readonly #shelf: Record<string, number> = { S: 5, M: 2, L: 5, Cap: 3 }
  #pieces: Piece[] = [
    ...Array.from({ length: 3 }, () => ({ sku: 'M', sender: 1, price: 30 })),
    ...Array.from({ length: 2 }, () => ({ sku: 'Cap', sender: 1, price: 12 })),
  ]
  /** False once a request was left half done or named a replaced piece. The shop may then count too few, but no more. */
  isExact = true

  constructor(dice: Dice, sale: ShirtSale) {
    this.#dice = dice
    this.#sale = sale
  }

  async step(): Promise<void> {
    const dice = this.#dice
    const number = dice.integer(1, this.#sale.ledger.lastOrderNumber)
    const { name } = dice.pick(this.#sale.read(number).lines)
    const units = dice.pick([1, 1, 2])
    const restock = dice.chance(0.8)

    const choice = dice.next()
    if (choice < 0.3) await this.#exchange(number, name, units)
    else if (choice < 0.36) await this.#exchangeAfterReturn()
    else if (choice < 0.48) await this.#change(number, { packed: true })
    else if (choice < 0.6) await this.receiveOldItems(number, 1, restock)
    else if (choice < 0.82) await this.#return(number, name, units, restock)
    else if (choice < 0.9 && (number > 1 || dice.chance(0.2))) await this.cancel(number, restock)
    else await this.#retry()
  }

  /** Asks twice at once, and often for more than the customer has. */
  async #exchange(from: number, sku: string, quantity: number): Promise<void> {
    const name = this.#dice.pick(skus)
    const commands = [0, 1].map(offset =>
      createReplacement(`key-${this.commands.length + offset}`, { name, quantity, from, sku }),
    )
    if (this.#dice.chance(0.7)) commands.pop()
    this.commands.push(...commands)

    for (const result of await this.#sale.execute(...commands)) {
      if (result.error !== undefined) continue

      const sender = result.record?.number ?? 0
      const replaced = this.#listKept(from, sku).slice(0, quantity)
      if (replaced.length < quantity) throw new Error(`order ${sender} replaces a piece that the customer lacks`)
      for (const piece of replaced) piece.replacedBy = sender
      this.#pieces.push(...replaced.map(({ price }) => ({ sku: name, sender, price })))
      this.#shelf[name] -= quantity
    }
  }

  /** Takes an M back on the original, and sends another size in place of its refund. */
  async #exchangeAfterReturn(): Promise<void> {
    if (this.#listKept(1, 'M').length === 0) return
    await this.#return(1, 'M', 1, true)

    const name = this.#dice.pick(skus)
    const command = createReplacement(`key-${this.commands.length}`, { name, wasReturned: true })
    this.commands.push(command)
    const result = await this.#sale.run(command)
    if (result.error !== undefined) return

    this.#pieces.push({ sku: name, sender: result.record?.number ?? 0, price: 30 })
    this.#shelf[name]--
    await this.#change(1, { waived: (this.#sale.read(1).waived ?? 0) + 30 })
  }

  async receiveOldItems(number: number, units: number, restock: boolean): Promise<void> {
    const { replaces, lines, state, packed } = this.#sale.read(number)
    if (replaces === undefined || (state === 'cancelled' && !packed)) return

    const total = Math.min(lines[0].quantity, replaces.items[0].back + units)
    await this.#change(number, { back: [total], restock })
    this.#receive(this.#listAway(number).slice(0, total - replaces.items[0].back), restock)
  }

  async #return(number: number, sku: string, units: number, restock: boolean): Promise<void> {
    const kept = this.#listKept(number, sku)
    const isCareless = kept.length < units
    if (isCareless && this.#dice.chance(0.6)) return

    const isHalfDone = number > 1 && this.#dice.chance(0.1)
    const returned = (this.#sale.read(number).lines.find(({ name }) => name === sku)?.returned ?? 0) + units
    const updateOriginal = number > 1 && !isHalfDone ? true : undefined
    if (!(await this.#change(number, { lines: [{ name: sku, returned }], restock, updateOriginal }))) return

    const away = this.#pieces.filter(piece => piece.sender === number && piece.sku === sku && piece.replacedBy)
    this.#receive([...kept, ...(restock ? away : [])].slice(0, units), restock)
    if (isCareless || isHalfDone) this.isExact = false
  }

  async cancel(number: number, restock: boolean): Promise<void> {
    const { state, packed } = this.#sale.read(number)
    if (state === 'cancelled') return
    await this.#change(number, { state: 'cancelled', restock, updateOriginal: number > 1 ? true : undefined })

    // If the replacement never leaves, the customer keeps the old pieces that it was meant for.
    const kept = this.#listKept(number)
    if (!packed) for (const piece of this.#listAway(number).slice(0, kept.length)) piece.replacedBy = undefined
    this.#receive(number === 1 && restock ? this.#pieces.filter(({ sender }) => sender === 1) : kept, restock)
    if (number === 1) this.isExact = false
  }

  async #retry(): Promise<void> {
    const logged = this.commands.filter(({ key }) => this.#sale.ledger.findEntryByKey(key) !== null)
    if (logged.length === 0) return

    const { error } = await this.#sale.run(this.#dice.pick(logged))
    if (error !== undefined) throw new Error(`a retry failed: ${error.message}`)
  }

  /** Returns whether the shop accepted the change. A failover may keep only its first entries, and the client may retry. */
  async #change(number: number, change: OrderChange): Promise<boolean> {
    const command: Command = JSON.parse(
      JSON.stringify({ type: 'change', key: `key-${this.commands.length}`, number, change }),
    )
    this.commands.push(command)

    const isCut = this.#dice.chance(0.3)
    if (isCut) this.#sale.cutNextBatch(this.#dice.pick([1, 1, 2]))
    const result = await this.#sale.run(command)
    if (result.error !== undefined) return false
    if (!isCut) return true

    const hasLostEntries = result.index > this.#sale.ledger.appliedIndex
    await this.#sale.failOver()

    // Without `updateOriginal`, only a retry marks the old items as back.
    if (this.#dice.chance(change.updateOriginal ? 0.3 : 0.7)) await this.#sale.run(command)
    else if (hasLostEntries && !change.updateOriginal) this.isExact = false
    return true
  }

  #listKept(number: number, sku?: string): Piece[] {
    return this.#pieces.filter(
      piece => piece.sender === number && (sku ?? piece.sku) === piece.sku && !piece.replacedBy,
    )
  }

  #listAway(replacement: number): Piece[] {
    return this.#pieces.filter(({ replacedBy }) => replacedBy === replacement)
  }

  #receive(pieces: readonly Piece[], isIntact: boolean): void {
    this.#pieces = this.#pieces.filter(piece => !pieces.includes(piece))
    if (isIntact) for (const { sku } of pieces) this.#shelf[sku]++
  }

  check(): void {
    for (const sku of skus) {
      const stock = this.#sale.readStock(sku) ?? 0
      const isWrong = this.isExact ? stock !== this.#shelf[sku] : stock > this.#shelf[sku]
      if (isWrong) throw new Error(`the shop has ${stock} ${sku} for sale, and the shelf has ${this.#shelf[sku]}`)
    }

    // Three Ms and two caps cost 114. The customer is owed whatever they don't keep.
    const owed = this.#pieces.reduce((rest, { price, replacedBy }) => (replacedBy ? rest : rest - price), 114)
    const [, due] = this.#sale.readFigures()
    if (this.isExact && due !== owed) throw new Error(`the shop shows ${due} as due, and the customer is owed ${owed}`)
  }
}

/** Returns whether the sequence stayed exact, and how many follow-up entries it has. */
async function runSequence(seed: number) {
  const sale = await sellShirts({ quantity: 3, caps: 2 })
  const { ledger } = sale
  const sequence = new Sequence(new Dice(seed), sale)

  try {
    for (let step = 0; step < stepsPerSequence; step++) {
      await sequence.step()
      sequence.check()
    }
    const { isExact } = sequence

    // At last, everything that could still come back does.
    for (let number = ledger.lastOrderNumber; number > 0; number--) {
      await sequence.receiveOldItems(number, 5, true)
      await sequence.cancel(number, true)
      sequence.check()
    }

    const log = Array.from({ length: ledger.appliedIndex }, (_, index) => ledger.readEntry(index + 1))
    const products = log
      .filter(entry => entry.type === 'product')
      .map(({ type, key, name, price, quantity }) => ({ type, key, name, price, quantity }))
    const requests = [...products, ...sale.openingCommands, ...sequence.commands]
    const calls = requests.map(request => ({ client: 'a', invoked: 0, returned: null, request, outcome: null }))
    const result = checkLinearizability(log, calls)
    if (!result.ok) throw new Error(result.explanation)

    return {
      isExact,
      followUpCount: log.filter(entry => 'key' in entry && entry.key?.toString().startsWith('+')).length,
    }
  } catch (error) {
    const commands = sequence.commands.map(command => JSON.stringify(command))
    throw Object.assign(new Error(`seed ${seed}: ${(error as Error).message}`), { commands })
  }
}

t.test('no sequence invents stock, and careful ones have the exact stock and refund', async t => {
  const { SEED } = process.env
  const seeds = SEED ? [Number(SEED)] : Array.from({ length: sequenceCount }, (_, index) => index + 1)
  const results = []
  for (const seed of seeds) results.push(await runSequence(seed))
  if (SEED) return

  t.ok(results.filter(({ isExact }) => isExact).length > sequenceCount / 4, 'many sequences are checked exactly')
  t.ok(results.filter(({ followUpCount }) => followUpCount > 0).length > sequenceCount / 2, 'most have follow-ups')
})
