import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import type { Slots } from '../../shared/ui/components.tsx'
import { Button } from './button.tsx'
import { Field } from './fields.tsx'
import { incompleteTime, isRepeatedTime, launchTimeZone } from './launch-time.ts'

type LaunchTimeFieldProps = Slots<'hint' | 'error'> & { value: string; onValueChange: (text: string) => void }

const repeatedTimeHint = t('The clocks go back that day, so this time occurs twice. Entering it chooses the first.')
const lostTimeMessage = t('Enter both a date and a time, or remove the unfinished time.')

/** Browsers report a half-typed time as empty, and send no input event for it. This reports it as `incompleteTime`. */
export function LaunchTimeField({ value, onValueChange, hint, error }: LaunchTimeFieldProps) {
  const inputRef = useRef<HTMLInputElement>(null)

  // After a visit to another screen, the browser can't show the typed half again. The field then only looks empty, and
  // reporting it as empty would start the sale at once.
  const [isLost, setLost] = useState(value === incompleteTime)

  const report = ({ currentTarget: input }: { currentTarget: HTMLInputElement }) => {
    const text = input.validity.badInput ? incompleteTime : input.value
    if (text !== value && !(isLost && text === '')) onValueChange(text)
  }

  const remove = () => {
    onValueChange('')
    inputRef.current?.focus()
  }

  // Discarding the changes has to clear the typed half, too.
  useLayoutEffect(() => {
    if (value === '' && inputRef.current) inputRef.current.value = ''
    if (value !== incompleteTime) setLost(false)
  }, [value])

  return (
    <>
      <Field
        label={t('Launch time ({zone})', { zone: launchTimeZone.value })}
        hint={isRepeatedTime(value) ? repeatedTimeHint : hint}
        error={isLost ? lostTimeMessage : error}
      >
        <input
          ref={inputRef}
          type="datetime-local"
          aria-invalid={error ? true : undefined}
          value={value === incompleteTime ? '' : value}
          onInput={report}
          onKeyUp={report}
          onBlur={report}
        />
      </Field>
      {isLost && (
        <p>
          <Button label={t('Remove the unfinished time')} onClick={remove} />
        </p>
      )}
    </>
  )
}
