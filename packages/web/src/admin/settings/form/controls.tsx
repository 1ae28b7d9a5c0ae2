import type { ComponentChildren } from 'preact'
import { t } from '../../../shared/i18n.ts'
import type { InputProps, Slots } from '../../../shared/ui/components.tsx'
import { Field, TextField } from '../../ui/fields.tsx'
import { Notice } from '../../ui/layout.tsx'
import { fieldErrors, getFormValues, setDraft } from './drafts.ts'
import { settingInfo } from './form-values.ts'
import type { SectionProps } from './store-settings.ts'

type TextSettingProps = SectionProps &
  Slots<'hint'> &
  Pick<InputProps, 'maxLength' | 'inputMode' | 'placeholder'> & {
    name: 'name' | 'contactEmail' | 'publicEmail' | 'maxItemsPerProduct' | 'paymentMethods' | 'taxText'
    type?: 'email'
  }

/** A text field for one of the store's settings. The Save bar saves it. */
export const TextSetting = ({ store, name, ...fieldProps }: TextSettingProps) => (
  <TextField
    label={settingInfo[name].label}
    value={getFormValues(store)[name]}
    error={fieldErrors.value[name]}
    onValueChange={text => setDraft(name, text)}
    {...(fieldProps as InputProps & { class?: string })}
  />
)

export type SelectOption = readonly [value: string, label: string]

type SelectFieldProps = Slots<'label' | 'hint' | 'error'> & {
  options: readonly SelectOption[]
  value: string
  onChange: (value: string) => void
}

export const SelectField = ({ options, value, onChange, ...fieldProps }: SelectFieldProps) => (
  <Field {...fieldProps}>
    <select
      value={value}
      aria-invalid={fieldProps.error ? true : undefined}
      onChange={event => onChange(event.currentTarget.value)}
    >
      {options.map(([optionValue, label]) => (
        <option key={optionValue} value={optionValue}>
          {label}
        </option>
      ))}
    </select>
  </Field>
)

/** Returns the common choices in order, along with the saved number, which the API may have set to anything. */
export function withSavedChoice(choices: readonly number[], saved: number | null): number[] {
  return [...new Set(saved === null ? choices : [...choices, saved])].sort((a, b) => a - b)
}

export const LocalOnlyNotice = () => (
  <Notice>
    {t(
      'This link works only on this computer, because the shop doesn’t know its public URL. Once the shop is online, start it with <code>--public-url</code>. For the steps, see <code>docs/operations/https.md</code> in Bazaar’s repository or installed package.',
    )}
  </Notice>
)

/** Renders the `<a>` tag of a sentence as a link to another website. */
export const linkTo = (url: string) => (children: ComponentChildren) => (
  <a href={url} target="_blank" rel="noreferrer">
    {children}
  </a>
)
