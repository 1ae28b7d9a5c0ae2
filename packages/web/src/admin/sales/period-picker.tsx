import { useLayoutEffect, useRef } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { buildHref, navigate } from '../state/router.ts'
import { Button } from '../ui/button.tsx'
import { Field } from '../ui/fields.tsx'
import { formatPeriod, listPeriodIds, type Period, toPeriodId } from './period.ts'

/** Without a maximum, a date field takes six digits for the year. */
const maxDate = '2999-12-31'

interface PeriodPickerProps {
  readonly period: Period
  /** Reports whether the date fields differ from the period. */
  readonly onEditedChange: (isEdited: boolean) => void
}

export function PeriodPicker({ period, onEditedChange }: PeriodPickerProps) {
  const ids = new Set([...listPeriodIds(), period.id])
  const [from, to] = period.range
  const select = (id: string) => navigate(buildHref('sales', id))

  // The dates are set only when the period changes, so that a reloaded report doesn't erase a half-typed one.
  const fromField = useRef<HTMLInputElement>(null)
  const toField = useRef<HTMLInputElement>(null)
  useLayoutEffect(() => {
    if (fromField.current) fromField.current.value = from
    if (toField.current) toField.current.value = to
    onEditedChange(false)
  }, [period.id, from, to])

  const compareDates = () => onEditedChange(fromField.current?.value !== from || toField.current?.value !== to)

  // A date field changes with every digit, and a long report is slow to load, so the dates wait for the button.
  const submitDates = (event: Event) => {
    event.preventDefault()
    select(toPeriodId([fromField.current?.value ?? '', toField.current?.value ?? '']))
  }

  return (
    <form class="period-picker" noValidate onSubmit={submitDates}>
      <Field label={t('Period')}>
        <select value={period.id} onChange={event => select(event.currentTarget.value)}>
          {Array.from(ids, id => (
            <option key={id} value={id}>
              {formatPeriod(id)}
            </option>
          ))}
        </select>
      </Field>
      <Field label={t('First day')}>
        <input type="date" ref={fromField} max={maxDate} onInput={compareDates} />
      </Field>
      <Field label={t('Last day')}>
        <input type="date" ref={toField} max={maxDate} onInput={compareDates} />
      </Field>
      <Button type="submit" label={t('Show report')} />
    </form>
  )
}
