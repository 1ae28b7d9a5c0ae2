import { signal } from '@preact/signals'
import { ask } from '../api.ts'
import { say } from '../say.ts'
import { Button, TextField } from '../ui/parts.tsx'
import { useAction } from '../ui/requests.ts'
import { bought, dateOf } from './order-view.tsx'

type Receipt = Record<'at' | 'name', string> & { number: number; isMailed: boolean }

const receipt = signal<Receipt | null>(null)

const reasons: Readonly<Record<string, string>> = {
  ORDER_NOT_FOUND: say('No order has this number and this e-mail address.'),
  WRONG_STATE: say('This order was not paid, so there is no contract.'),
}

/**
 * The form to withdraw from a purchase. EU law (Directive 2011/83/EU, Article 11a) requires two steps: an always visible
 * button that leads here, then a confirmation. The receipt must show the customer's statement, with date and time.
 */
export function WithdrawView({ page }: { page: string | null }) {
  const { run, refusal } = useAction()
  if (receipt.value !== null) {
    const { number, name, at, isMailed } = receipt.value
    return (
      <section role="status">
        <h1>{say('Your withdrawal has arrived.')}</h1>
        <p class="text why">
          {say('I withdraw from the contract of order {number}.', { number })}
          {`\n${name}\n${dateOf(at)}`}
        </p>
        <p class="note">
          {isMailed
            ? say('This receipt is also on its way to your e-mail address.')
            : say('Please print or save this receipt.')}
        </p>
        <Button onClick={() => print()} label={say('Print')} />
      </section>
    )
  }

  const send = async (event: SubmitEvent) => {
    event.preventDefault()
    const fields = new FormData(event.currentTarget as HTMLFormElement)
    const name = String(fields.get('name')).trim()
    const order =
      page === null ? { number: Number(fields.get('number')), email: String(fields.get('email')).trim() } : { page }
    const { data } = await ask<{ data: Omit<Receipt, 'name'> }>('POST', '/withdrawals', {
      body: { ...order, name },
      as: null,
    })
    receipt.value = { ...data, name }
  }

  return (
    <form onSubmit={event => run(() => send(event))}>
      <h1>{say('Withdraw from contract')}</h1>
      <p class="why">
        {bought.value && say('Order {number}.', { number: bought.value.number })} {say('You need not give a reason.')}
      </p>
      <TextField label={say('Your name')} name="name" autocomplete="name" maxLength={200} required />
      {page === null && (
        <>
          <TextField
            label={say('Number of the order')}
            name="number"
            inputMode="numeric"
            pattern="[1-9]\d{0,14}"
            required
          />
          <TextField
            label={say('E-mail address that you gave when you paid')}
            name="email"
            type="email"
            autocomplete="email"
            maxLength={320}
            required
          />
        </>
      )}
      <p role="alert">{refusal && (reasons[refusal.reason] ?? say('The shop does not answer. Please try again.'))}</p>
      <Button class="main" type="submit" label={say('Confirm withdrawal')} />
    </form>
  )
}
