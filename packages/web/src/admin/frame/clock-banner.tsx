import { getSystemTimeZone, getTimeZoneName, toLocalDate } from '@bazaar/contract/util/days'
import { computed, signal } from '@preact/signals'
import { ApiRequestError } from '../../shared/api.ts'
import { serverNow } from '../../shared/clock.ts'
import { t } from '../../shared/i18n.ts'
import { latestFutureTimestampMs, loadClusterStatus } from '../state/cluster-status.ts'
import { formatLongDate, formatTimeOfDay } from '../state/format.ts'
import { sendMutation } from '../state/outbox.ts'
import { shopTimeZone } from '../state/time-zone.ts'
import { Button } from '../ui/button.tsx'
import { Dialog, DialogActions } from '../ui/dialog.tsx'
import { TextField } from '../ui/fields.tsx'
import { Form } from '../ui/form.tsx'
import { showToast } from '../ui/toast-state.ts'
import { findTimeZone, listTimeZones } from './find-time-zone.ts'

const maxClockSkewMs = 15 * 60_000

const isClockSkewed = computed(() => Math.abs(serverNow.value - Date.now()) > maxClockSkewMs)
const isTimeZoneDialogOpen = signal(false)

function openTimeZoneDialog(): void {
  isTimeZoneDialogOpen.value = true
}

function closeTimeZoneDialog(): void {
  isTimeZoneDialogOpen.value = false
}

async function saveTimeZone(timeZone: string): Promise<void> {
  await sendMutation(t('Time zone: {zone}', { zone: timeZone }), 'PUT', '/clock', { timeZone })
  await loadClusterStatus()
  closeTimeZoneDialog()
}

async function saveTypedTimeZone(text: string): Promise<void> {
  const zone = findTimeZone(text, getTimeZoneName(shopTimeZone.value))
  if (zone === undefined) {
    const message = t('Enter a time zone, such as Europe/London, or type a large city nearby and choose from the list.')
    throw new ApiRequestError('INVALID', message)
  }

  await saveTimeZone(zone)
  showToast(t('Time zone: {zone}', { zone }))
}

/** Corrects timestamps written while the server's clock was ahead. Sends today's date so the server can check it. */
async function correctFutureDates(): Promise<void> {
  await sendMutation(t('Dates corrected'), 'PUT', '/clock', { today: toLocalDate(Date.now(), shopTimeZone.value) })
  location.reload()
}

/** Shows the shop's time zone, and opens the dialog that changes it. */
export const TimeZoneButton = () => (
  <Button onClick={openTimeZoneDialog} label={t('Time zone: {zone}', { zone: getTimeZoneName(shopTimeZone.value) })} />
)

/** Warns the owner if the shop's clock is wrong. Otherwise, suggests this device's time zone if none is chosen yet. */
export const ClockBanner = () => (
  <>
    <ClockNotice />
    {isTimeZoneDialogOpen.value && <TimeZoneDialog />}
  </>
)

function ClockNotice() {
  if (isClockSkewed.value) return <ClockSkewWarning />
  if (latestFutureTimestampMs.value !== undefined) return <FutureDatesForm latestMs={latestFutureTimestampMs.value} />

  const shopZone = getTimeZoneName(shopTimeZone.value)
  const deviceZone = getSystemTimeZone()
  const isZoneChosen = typeof shopTimeZone.value !== 'string'
  if (isZoneChosen || shopZone === deviceZone) return null

  return (
    <Form class="alert neutral row wrap" aria-label={t('Time zone')} onSubmit={() => saveTimeZone(deviceZone)}>
      <p class="grow">
        <b>{t('Which time zone is your shop in?')}</b>{' '}
        {t('Daily sales currently use the {zone} time zone.', { zone: shopZone })}
      </p>
      <Button type="submit" variant="primary" label={t('Use {zone}', { zone: deviceZone })} />
      <Button onClick={() => saveTimeZone(shopZone)} label={t('Keep {zone}', { zone: shopZone })} />
      <Button onClick={openTimeZoneDialog} label={t('Choose another')} />
    </Form>
  )
}

const formatDateAndTime = (ms: number): string =>
  `${formatLongDate(toLocalDate(ms, shopTimeZone.value))}, ${formatTimeOfDay(new Date(ms).toISOString())}`

function ClockSkewWarning() {
  const time = formatDateAndTime(serverNow.value)
  return (
    <p class="alert" role="status">
      {t('The clock on the server or on this device is wrong. The server’s time is {time}.', { time })}
    </p>
  )
}

function FutureDatesForm({ latestMs }: { latestMs: number }) {
  const time = formatDateAndTime(latestMs)
  return (
    <Form class="alert row wrap" aria-label={t('Correct dates')} onSubmit={correctFutureDates}>
      <p class="grow">
        <b>{t('The server’s clock was ahead, so new sales are dated {time}.', { time })}</b>{' '}
        {t('If the clock is correct now, you can move these sales and all reservations back. This can’t be undone.')}
      </p>
      <Button type="submit" variant="primary" label={t('Correct dates')} />
    </Form>
  )
}

const TimeZoneDialog = () => (
  <Dialog title={t('Time zone')} onClose={closeTimeZoneDialog}>
    <Form class="stack" onSubmit={getField => saveTypedTimeZone(getField('zone'))}>
      <TextField
        label={t('Your shop’s time zone')}
        hint={t('Each day’s sales start at midnight in this zone. Past days don’t change.')}
        name="zone"
        list="zones"
        defaultValue={getTimeZoneName(shopTimeZone.value)}
        required
      />
      <datalist id="zones">
        {listTimeZones().map(name => (
          <option key={name} value={name} />
        ))}
      </datalist>
      <DialogActions onCancel={closeTimeZoneDialog}>
        <Button type="submit" variant="primary" label={t('Save')} />
      </DialogActions>
    </Form>
  </Dialog>
)
