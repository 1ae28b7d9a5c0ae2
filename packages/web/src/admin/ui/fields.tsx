import type { ComponentChildren, ComponentProps } from 'preact'
import { t } from '../../shared/i18n.ts'
import { Input, type InputProps, type Slots } from '../../shared/ui/components.tsx'
import { getCurrencySymbol } from '../state/format.ts'
import { Button } from './button.tsx'
import { Icon, type IconName } from './icon.tsx'

type FieldProps = Slots<'label' | 'hint' | 'error'> & Pick<InputProps, 'class'>

/** Labels the control in `children`. An `error` replaces the hint. */
export const Field = ({ label, hint, error, class: className = '', children }: FieldProps & Slots<'children'>) => (
  // biome-ignore lint/a11y/noLabelWithoutControl: The control is in `children`.
  <label class={`field ${className}`}>
    {label}
    {children}
    {error ? (
      <small class="error" role="alert">
        {error}
      </small>
    ) : (
      hint && <small>{hint}</small>
    )}
  </label>
)

export const TextField = ({
  label,
  hint,
  error,
  class: className,
  ...inputProps
}: InputProps & Slots<'label' | 'hint' | 'error'>) => (
  <Field label={label} hint={hint} error={error} class={className}>
    <Input aria-invalid={error ? true : undefined} {...inputProps} />
  </Field>
)

/** A text input with the shop's currency symbol. Its value is the text as typed. */
export function MoneyInput(inputProps: InputProps) {
  const symbol = getCurrencySymbol()
  return (
    <span class="unit" data-unit={symbol} style={{ '--unit-length': symbol.length }}>
      <Input inputMode="decimal" {...inputProps} />
    </span>
  )
}

type SearchFieldProps = Omit<InputProps, 'type' | 'role' | 'list'> & { label: string; icon?: IconName; class?: string }

/** The `/` shortcut focuses the first of these on the screen. */
export const SearchField = ({ label, icon = 'search', class: className = 'grow', ...inputProps }: SearchFieldProps) => (
  <div class={`search ${className}`}>
    <Icon name={icon} />
    <Input type="search" aria-label={label} placeholder={label} {...inputProps} />
  </div>
)

type ToggleProps = Pick<ComponentProps<'input'>, 'name' | 'disabled'> & {
  label: ComponentChildren
  hint?: ComponentChildren
  checked: boolean
  onChange: (isChecked: boolean) => void
}

export const Toggle = ({ label, hint, checked, onChange, ...inputProps }: ToggleProps) => (
  <label class="row">
    <span class="grow">
      {label}
      {hint && <small>{hint}</small>}
    </span>
    <input
      class="switch"
      type="checkbox"
      role="switch"
      checked={checked}
      aria-checked={checked}
      onChange={event => onChange(event.currentTarget.checked)}
      {...inputProps}
    />
  </label>
)

type SaveBarProps = { isBusy?: boolean; onDiscard: () => void; onSave?: () => unknown }

/** Render this while there are unsaved changes. Without `onSave`, Save submits the surrounding form. */
export const SaveBar = ({ isBusy = false, onDiscard, onSave }: SaveBarProps) => (
  <div class="unsaved card row">
    <b class="grow" role="status">
      {t('Unsaved changes')}
    </b>
    <Button disabled={isBusy} onClick={onDiscard} label={t('Discard')} />
    <Button
      variant="primary"
      type={onSave ? 'button' : 'submit'}
      disabled={isBusy}
      onClick={() => onSave?.()}
      label={t('Save')}
    />
  </div>
)
