import { dayOf, ownZone, zoneName } from '@bazaar/contract/days'
import { computed, signal } from '@preact/signals'
import { now } from './clock.ts'
import { datedUntil, readCluster, zone } from './live.ts'
import { send } from './outbox.ts'
import { say } from './say.ts'
import { Form } from './ui/form.tsx'
import { Button, TextField } from './ui/parts.tsx'
import { clockOf, dayName } from './words.ts'

const differenceMaxMs = 15 * 60_000

const doClocksDiffer = computed(() => Math.abs(now.value - Date.now()) > differenceMaxMs)
const isChoosing = signal(false)

async function chooseZone(timeZone: string): Promise<void> {
  await send(say('Time zone {zone}', { zone: timeZone }), 'PUT', '/clock', { timeZone })
  await readCluster()
  isChoosing.value = false
}

/** Asks the shop to fix timestamps written while its clock was ahead. Sends today's date, to check that clock first. */
async function setRight(): Promise<void> {
  await send(say('Dates set right'), 'PUT', '/clock', { today: dayOf(Date.now(), zone.value) })
  location.reload()
}

export function ZoneButton() {
  const open = () => {
    isChoosing.value = true
    scrollTo(0, 0)
  }

  return <Button class="bare" onClick={open} label={say('Time zone {zone}', { zone: zoneName(zone.value) })} />
}

/** Warns the owner if the shop's clock is wrong, or else offers this device's time zone if none is chosen yet. */
export function ClockNote() {
  const dateOf = (ms: number): string => `${dayName(dayOf(ms, zone.value))}, ${clockOf(new Date(ms).toISOString())}`
  if (doClocksDiffer.value) {
    const time = dateOf(now.value)
    return (
      <p class="card" role="status">
        {say('The clock of the shop or of this device is wrong. The shop’s says: {time}.', { time })}
      </p>
    )
  }
  if (datedUntil.value !== undefined) {
    return (
      <Form class="card row between" aria-label={say('Set the dates right')} onSend={setRight}>
        <p>
          <b>{say('The shop’s clock was ahead: new sales count for {time}.', { time: dateOf(datedUntil.value) })}</b>{' '}
          {say('If the clock is right now, these sales and all holds can be moved back. This cannot be undone.')}
        </p>
        <Button type="submit" class="main" label={say('Set the dates right')} />
      </Form>
    )
  }

  const [shops, own] = [zoneName(zone.value), ownZone()]
  if (isChoosing.value || (typeof zone.value === 'string' && shops !== own)) {
    return (
      <Form
        class="card"
        aria-label={say('Time zone {zone}', { zone: shops })}
        onSend={field => chooseZone(field('zone'))}
      >
        <b>{say('The days of the shop begin at midnight in {zone}. Where is the shop?', { zone: shops })}</b>
        <TextField
          label={say('Days that are over stay as they are.')}
          name="zone"
          list="zones"
          defaultValue={own}
          required
        />
        <datalist id="zones">
          {Intl.supportedValuesOf('timeZone').map(name => (
            <option key={name} value={name} />
          ))}
        </datalist>
        <div class="row">
          <Button type="submit" class="main" label={say('Use this time zone')} />
          <Button onClick={() => chooseZone(shops)} label={say('Keep {zone}', { zone: shops })} />
        </div>
      </Form>
    )
  }

  return null
}
