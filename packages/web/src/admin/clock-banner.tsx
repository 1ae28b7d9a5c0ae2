import { getSystemTimeZone, getTimeZoneName, toLocalDate } from '@bazaar/contract/days'
import { computed, signal } from '@preact/signals'
import { serverNow } from '../shared/clock.ts'
import { t } from '../shared/i18n.ts'
import { formatLongDate, formatTimeOfDay } from './format.ts'
import { sendMutation } from './outbox.ts'
import { latestFutureTimestampMs, loadClusterStatus, shopTimeZone } from './shop-state.ts'
import { Button } from './ui/button.tsx'
import { Dialog, DialogActions } from './ui/dialog.tsx'
import { TextField } from './ui/fields.tsx'
import { Form } from './ui/form.tsx'

const maxClockSkewMs = 15 * 60_000

const isClockSkewed = computed(() => Math.abs(serverNow.value - Date.now()) > maxClockSkewMs)
const isTimeZoneFormOpen = signal(false)

async function saveTimeZone(timeZone: string): Promise<void> {
  await sendMutation(t('Time zone {zone}', { zone: timeZone }), 'PUT', '/clock', { timeZone })
  await loadClusterStatus()
  isTimeZoneFormOpen.value = false
}

/** Corrects timestamps written while the server's clock was ahead. Sends today's date so the server can check it. */
async function correctFutureDates(): Promise<void> {
  await sendMutation(t('Dates set right'), 'PUT', '/clock', { today: toLocalDate(Date.now(), shopTimeZone.value) })
  location.reload()
}

export function TimeZoneButton() {
  const openForm = () => {
    isTimeZoneFormOpen.value = true
    scrollTo(0, 0)
  }

  return (
    <Button
      class="bare"
      onClick={openForm}
      label={t('Time zone {zone}', { zone: getTimeZoneName(shopTimeZone.value) })}
    />
  )
}

/** Warns the owner if the shop's clock is wrong. Otherwise, suggests this device's time zone if none is chosen yet. */
export function ClockBanner() {
  if (isClockSkewed.value) return <ClockSkewWarning />
  if (latestFutureTimestampMs.value !== undefined) return <FutureDatesForm latestMs={latestFutureTimestampMs.value} />

  const shopZone = getTimeZoneName(shopTimeZone.value)
  const deviceZone = getSystemTimeZone()
  const shouldSuggestZone = typeof shopTimeZone.value === 'string' && shopZone !== deviceZone
  if (isTimeZoneFormOpen.value) {
    const close = () => {
      isTimeZoneFormOpen.value = false
    }
    return (
      <Dialog title={shopZone} onClose={close}>
        <TimeZoneForm shopZone={shopZone} deviceZone={deviceZone} />
        <DialogActions onCancel={close} />
      </Dialog>
    )
  }
  if (!shouldSuggestZone) return null

  return <TimeZoneForm shopZone={shopZone} deviceZone={deviceZone} />
}

const formatDateAndTime = (ms: number): string =>
  `${formatLongDate(toLocalDate(ms, shopTimeZone.value))}, ${formatTimeOfDay(new Date(ms).toISOString())}`

function ClockSkewWarning() {
  const time = formatDateAndTime(serverNow.value)
  return (
    <p class="card" role="status">
      {t('The clock of the shop or of this device is wrong. The shop’s says: {time}.', { time })}
    </p>
  )
}

function FutureDatesForm({ latestMs }: { latestMs: number }) {
  const time = formatDateAndTime(latestMs)
  return (
    <Form class="card row between" aria-label={t('Set the dates right')} onSubmit={correctFutureDates}>
      <p>
        <b>{t('The shop’s clock was ahead: new sales count for {time}.', { time })}</b>{' '}
        {t('If the clock is right now, these sales and all holds can be moved back. This cannot be undone.')}
      </p>
      <Button type="submit" variant="primary" label={t('Set the dates right')} />
    </Form>
  )
}

function TimeZoneForm({ shopZone, deviceZone }: { shopZone: string; deviceZone: string }) {
  return (
    <Form
      class="card"
      aria-label={t('Time zone {zone}', { zone: shopZone })}
      onSubmit={getField => saveTimeZone(getField('zone'))}
    >
      <b>{t('The days of the shop begin at midnight in {zone}. Where is the shop?', { zone: shopZone })}</b>
      <TextField
        label={t('Days that are over stay as they are.')}
        name="zone"
        list="zones"
        defaultValue={deviceZone}
        required
      />
      <datalist id="zones">
        {Intl.supportedValuesOf('timeZone').map(name => (
          <option key={name} value={name} />
        ))}
      </datalist>
      <div class="row">
        <Button type="submit" variant="primary" label={t('Use this time zone')} />
        <Button onClick={() => saveTimeZone(shopZone)} label={t('Keep {zone}', { zone: shopZone })} />
      </div>
    </Form>
  )
}
