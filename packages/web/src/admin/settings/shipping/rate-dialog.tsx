import { normalizeForSearch } from '@bazaar/contract/rules/product-name'
import { euCountries, expandCountries, normalizeShippingTitle } from '@bazaar/contract/rules/shipping-rules'
import { useState } from 'preact/hooks'
import { t } from '../../../shared/i18n.ts'
import { getCountryName } from '../../ui/addresses.ts'
import { Button } from '../../ui/button.tsx'
import { Dialog, DialogActions } from '../../ui/dialog.tsx'
import { Field, MoneyInput, SearchField, TextField } from '../../ui/fields.tsx'
import {
  duplicateTitleMessage,
  type FieldErrors,
  type MethodDraft,
  parseMethod,
  toMethodDraft,
} from '../form/form-values.ts'
import { allCountries, summarizeCountries } from './countries.ts'

const emptyRate: MethodDraft = { title: '', text: '', countries: [], price: '', extraItemPrice: '' }

interface RateDialogProps {
  /** Undefined for a new rate. */
  rate: MethodDraft | undefined
  /** The names of the other rates and pickup locations. */
  otherTitles: readonly string[]
  /** Receives the edited rate, or null if the owner deletes it. */
  onDone: (rate: MethodDraft | null) => void
  onClose: () => void
}

export function RateDialog({ rate, otherTitles, onDone, onClose }: RateDialogProps) {
  const [draft, setRateDraft] = useState(rate ? { ...rate, countries: expandCountries(rate.countries) } : emptyRate)
  const [errors, setErrors] = useState<FieldErrors>({})

  const update = <Name extends keyof MethodDraft>(name: Name, value: MethodDraft[Name]) => {
    setRateDraft(previous => ({ ...previous, [name]: value }))
    setErrors(({ [name]: _fixed, ...otherErrors }) => otherErrors)
  }

  const bind = (name: Exclude<keyof MethodDraft, 'countries'>) => ({
    value: draft[name],
    onValueChange: (text: string) => update(name, text),
    'aria-invalid': errors[name] ? true : undefined,
  })

  const submit = (event: SubmitEvent) => {
    event.preventDefault()

    const found: FieldErrors = draft.countries.length === 0 ? { countries: t('Choose at least one country.') } : {}
    const method = parseMethod(draft, (message, name) => Object.assign(found, { [String(name)]: message }))

    const isTaken = otherTitles.map(normalizeShippingTitle).includes(normalizeShippingTitle(method.title))
    if (isTaken && method.title !== rate?.title) found.title ??= duplicateTitleMessage

    setErrors(found)
    if (Object.keys(found).length === 0) return onDone(toMethodDraft(method))

    const form = event.currentTarget as HTMLFormElement
    requestAnimationFrame(() => form.querySelector<HTMLElement>('[aria-invalid]')?.focus())
  }

  return (
    <Dialog isWide title={rate ? t('Edit shipping rate') : t('Add shipping rate')} onClose={onClose}>
      <form class="stack" onSubmit={submit}>
        <div class="pair">
          <TextField
            label={t('Name')}
            placeholder={t('Standard')}
            maxLength={100}
            error={errors.title}
            {...bind('title')}
          />
          <TextField
            label={t('Delivery time')}
            placeholder={t('2–3 business days')}
            maxLength={200}
            {...bind('text')}
          />
        </div>
        <div class="pair prices">
          <Field label={t('First item')} error={errors.price}>
            <MoneyInput placeholder={t('Free')} {...bind('price')} />
          </Field>
          <Field label={t('Each extra item')} error={errors.extraItemPrice}>
            <MoneyInput placeholder={t('Free')} {...bind('extraItemPrice')} />
          </Field>
        </div>
        <CountryPicker
          chosen={draft.countries}
          error={errors.countries}
          onChange={codes => update('countries', codes)}
        />
        <div class="row wrap between">
          <span>{rate && <Button variant="link" onClick={() => onDone(null)} label={t('Delete rate')} />}</span>
          <DialogActions onCancel={onClose}>
            <Button type="submit" variant="primary" label={t('Done')} />
          </DialogActions>
        </div>
      </form>
    </Dialog>
  )
}

const englishNames = new Intl.DisplayNames('en', { type: 'region' })

/** What people type for a country, besides its name and code. */
const aliases: Readonly<Record<string, readonly string[]>> = {
  US: ['usa', 'america'],
  GB: ['uk', 'great britain', 'england'],
}

/** What people type for several countries at once. */
const groups = [
  { names: ['eu', 'european union', t('European Union')], codes: euCountries },
  { names: ['world', 'worldwide', t('Worldwide')], codes: allCountries },
]

function findGroup(search: string): readonly string[] | undefined {
  return groups.find(({ names }) => names.map(normalizeForSearch).includes(normalizeForSearch(search)))?.codes
}

/** Exact matches come first, so that "UK" doesn't choose Ukraine, nor "US" Australia. */
function searchCountries(codes: readonly string[], search: string): string[] {
  const query = normalizeForSearch(search)
  const getNames = (code: string) =>
    [getCountryName(code), englishNames.of(code) ?? '', ...(aliases[code] ?? [])].map(normalizeForSearch)

  const exactMatches = codes.filter(code => code === search.toUpperCase() || getNames(code).includes(query))
  const partialMatches = codes.filter(code => getNames(code).some(name => name.includes(query)))
  return [...new Set([...exactMatches, ...partialMatches])]
}

interface CountryPickerProps {
  chosen: readonly string[]
  error: string | undefined
  onChange: (codes: readonly string[]) => void
}

function CountryPicker({ chosen, error, onChange }: CountryPickerProps) {
  const [search, setSearch] = useState('')

  // The countries that were chosen at the start come first. Later choices stay put, so the list doesn't move.
  const [sortedCountries] = useState(() => [...new Set([...chosen, ...allCountries])])
  const group = findGroup(search.trim())
  const matches = group ?? searchCountries(sortedCountries, search.trim())

  const add = (codes: readonly string[]) => onChange([...new Set([...chosen, ...codes])])
  const toggle = (code: string) =>
    chosen.includes(code) ? onChange(chosen.filter(other => other !== code)) : add([code])

  // Enter adds the best match instead of submitting the dialog, so a list of countries can be typed in one go.
  const addFirstMatch = (event: KeyboardEvent) => {
    if (event.key !== 'Enter') return
    event.preventDefault()
    if (search.trim() === '' || matches.length === 0) return

    add(group ?? matches.slice(0, 1))
    setSearch('')
  }

  return (
    <fieldset class="country-picker">
      <legend>{t('Countries')}</legend>
      <div class="row wrap">
        <Button onClick={() => add(euCountries)} label={t('European Union')} />
        <Button onClick={() => add(allCountries)} label={t('Worldwide')} />
        {chosen.length > 0 && <Button variant="link" onClick={() => onChange([])} label={t('Clear')} />}
      </div>
      <SearchField
        label={t('Search countries')}
        aria-invalid={error ? true : undefined}
        value={search}
        onValueChange={setSearch}
        onKeyDown={addFirstMatch}
      />
      <div class="countries">
        {matches.map((code, index) => (
          <label key={code} class="row">
            <input
              type="checkbox"
              tabIndex={index === 0 ? 0 : -1}
              checked={chosen.includes(code)}
              onChange={() => toggle(code)}
              onKeyDown={moveCheckboxFocus}
            />
            {getCountryName(code)}
          </label>
        ))}
        {matches.length === 0 && <p class="quiet">{t('No country matches, or Stripe doesn’t support it.')}</p>}
      </div>
      <small class={error ? 'error' : undefined} role="status">
        {error ?? (chosen.length > 0 && t('Ships to: {countries}', { countries: summarizeCountries(chosen) }))}
      </small>
    </fieldset>
  )
}

/** The arrow keys move between the countries, so that Tab doesn't have to pass more than 200 of them. */
function moveCheckboxFocus(event: KeyboardEvent): void {
  const step = { ArrowDown: 1, ArrowRight: 1, ArrowUp: -1, ArrowLeft: -1 }[event.key]
  if (step === undefined) return

  event.preventDefault()
  const row = (event.currentTarget as HTMLElement).closest('label')
  const nextRow = step > 0 ? row?.nextElementSibling : row?.previousElementSibling
  nextRow?.querySelector('input')?.focus()
}
