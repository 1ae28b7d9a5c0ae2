import { getSystemTimeZone, getTimeZoneName, toLocalDate } from '@bazaar/contract/days'
import { computed, signal } from '@preact/signals'
import { serverNow } from '../shared/clock.ts'
import { t } from '../shared/i18n.ts'
import { Button, TextField } from '../shared/ui/components.tsx'
import { formatLongDate, formatTimeOfDay } from './format.ts'
import { sendMutation } from './outbox.ts'
import { latestFutureTimestampMs, loadClusterStatus, shopTimeZone } from './shop-state.ts'
import { Form } from './ui/form.tsx'

const differenceMaxMs = 15 * 60_000

const doClocksDiffer = computed(() => Math.abs(serverNow.value - Date.now()) > differenceMaxMs)
const isChoosing = signal(false)

async function chooseZone(timeZone: string): Promise<void> {
  await sendMutation(t('Time zone {zone}', { zone: timeZone }), 'PUT', '/clock', { timeZone })
  await loadClusterStatus()
  isChoosing.value = false
}

/** Asks the shop to fix timestamps written while its clock was ahead. Sends today's date, to check that clock first. */
async function setRight(): Promise<void> {
  await sendMutation(t('Dates set right'), 'PUT', '/clock', { today: toLocalDate(Date.now(), shopTimeZone.value) })
  location.reload()
}

export function TimeZoneButton() {
  const open = () => {
    isChoosing.value = true
    scrollTo(0, 0)
  }

  return (
    <Button class="bare" onClick={open} label={t('Time zone {zone}', { zone: getTimeZoneName(shopTimeZone.value) })} />
  )
}

/** Warns the owner if the shop's clock is wrong, or else offers this device's time zone if none is chosen yet. */
export function ClockBanner() {
  const dateOf = (ms: number): string =>
    `${formatLongDate(toLocalDate(ms, shopTimeZone.value))}, ${formatTimeOfDay(new Date(ms).toISOString())}`
  if (doClocksDiffer.value) {
    const time = dateOf(serverNow.value)
    return (
      <p class="card" role="status">
        {t('The clock of the shop or of this device is wrong. The shop’s says: {time}.', { time })}
      </p>
    )
  }
  if (latestFutureTimestampMs.value !== undefined) {
    return (
      <Form class="card row between" aria-label={t('Set the dates right')} onSubmit={setRight}>
        <p>
          <b>
            {t('The shop’s clock was ahead: new sales count for {time}.', {
              time: dateOf(latestFutureTimestampMs.value),
            })}
          </b>{' '}
          {t('If the clock is right now, these sales and all holds can be moved back. This cannot be undone.')}
        </p>
        <Button type="submit" class="main" label={t('Set the dates right')} />
      </Form>
    )
  }

  const [shops, own] = [getTimeZoneName(shopTimeZone.value), getSystemTimeZone()]
  if (isChoosing.value || (typeof shopTimeZone.value === 'string' && shops !== own)) {
    return (
      <Form
        class="card"
        aria-label={t('Time zone {zone}', { zone: shops })}
        onSubmit={field => chooseZone(field('zone'))}
      >
        <b>{t('The days of the shop begin at midnight in {zone}. Where is the shop?', { zone: shops })}</b>
        <TextField
          label={t('Days that are over stay as they are.')}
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
          <Button type="submit" class="main" label={t('Use this time zone')} />
          <Button onClick={() => chooseZone(shops)} label={t('Keep {zone}', { zone: shops })} />
        </div>
      </Form>
    )
  }

  return null
}
