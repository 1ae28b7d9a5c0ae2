import type { Listing } from '@bazaar/contract'
import { normalizeProductName } from '@bazaar/contract/rules/product-name'
import { maxListingLabelLength, maxListingOptions } from '@bazaar/contract/store/listing-rules'
import { takeCharacters } from '@bazaar/contract/util/text'
import { useState } from 'preact/hooks'
import { t } from '../../../shared/i18n.ts'
import { Input } from '../../../shared/ui/components.tsx'
import { Button } from '../../ui/button.tsx'
import { Card } from '../../ui/layout.tsx'
import { AddSkuDialog } from './add-sku-dialog.tsx'
import { ArchivedVariantOffers } from './archived-variant-offers.tsx'
import type { EditorProps } from './editor-state.ts'
import {
  addOption,
  addOptionValue,
  finishRenamings,
  includesValue,
  isNewNameTaken,
  moveOption,
  moveOptionValue,
  removeOption,
  removeOptionValue,
  updateOption,
} from './option-edits.ts'
import { hasOptionValues, type OptionForm, type ProductForm } from './product-form.ts'
import { VariantMatrix } from './variant-matrix.tsx'

type OptionsCardProps = EditorProps & { listing: Listing | null; isDirty: boolean; onSplit: () => Promise<void> }

export function OptionsCard(props: OptionsCardProps) {
  const { form, errors, edit, listing, isDirty } = props
  const [isAddingSku, setAddingSku] = useState(false)

  const add = () => {
    edit(addOption)
    focusLater('.option:last-child > input')
  }

  return (
    <Card title={t('Options and variants')}>
      {form.options.length === 0 && <p class="quiet">{t('Add an option if this comes in several sizes or colors.')}</p>}
      {form.options.length > 0 && (
        <div class="options">
          {form.options.map((option, index) => (
            <OptionRow key={index} {...props} option={option} index={index} />
          ))}
        </div>
      )}
      <div class="row wrap">
        {form.options.length < maxListingOptions && <Button icon="plus" onClick={add} label={t('Add option')} />}
        {hasOptionValues(form) && <Button onClick={() => setAddingSku(true)} label={t('Add existing product')} />}
      </div>
      {errors.variants && (
        <p class="due" role="alert" tabIndex={-1} aria-invalid>
          {errors.variants}
        </p>
      )}
      {listing && <ArchivedVariantOffers {...props} listing={listing} />}
      {/* A variant can't be split off while there are unsaved changes. */}
      {hasOptionValues(form) && <VariantMatrix {...props} listing={isDirty ? null : listing} />}
      {isAddingSku && <AddSkuDialog {...props} onClose={() => setAddingSku(false)} />}
    </Card>
  )
}

function focusLater(selector: string): void {
  requestAnimationFrame(() => document.querySelector<HTMLElement>(selector)?.focus())
}

type OptionProps = EditorProps & { option: OptionForm; index: number }

function OptionRow(props: OptionProps) {
  const { option, index, errors, edit } = props
  const [typed, setTyped] = useState('')
  const [clickedValue, setClickedValue] = useState<string | null>(null)
  const openValue = option.renaming?.value ?? clickedValue
  const error = errors[`option ${index}`]
  const name = option.name || t('Option {number}', { number: index + 1 })

  // Only a comma before a space separates values, because German writes 0,5 l.
  const addTyped = () => {
    const values = typed.split(/,\s+|,$/).map(text => takeCharacters(normalizeProductName(text), maxListingLabelLength))
    const addValue = (form: ProductForm, value: string) =>
      includesValue(['', ...(form.options[index]?.values ?? [])], value) ? form : addOptionValue(form, index, value)

    if (typed !== '') edit(form => values.reduce(addValue, form))
    setTyped('')
  }

  const toggleValue = (value: string) => {
    edit(finishRenamings)
    setClickedValue(value === openValue ? null : value)
  }

  return (
    <div class="option">
      <Input
        aria-label={t('Name of option {number}', { number: index + 1 })}
        aria-invalid={error ? true : undefined}
        placeholder={index === 0 ? t('Size') : t('Color')}
        maxLength={maxListingLabelLength}
        value={option.name}
        onValueChange={text => edit(form => updateOption(form, index, { name: text }))}
      />
      <div class="values row wrap">
        {option.values.map(value => (
          <span key={value} class="chip">
            <button
              type="button"
              aria-label={t('Rename or move {value}', { value })}
              aria-expanded={value === openValue}
              onClick={() => toggleValue(value)}
            >
              {value}
            </button>
            <button
              type="button"
              aria-label={t('Remove {value}', { value })}
              onClick={() => edit(form => removeOptionValue(form, index, value))}
            >
              ×
            </button>
          </span>
        ))}
        <Input
          aria-label={t('Add a value to {option}', { option: name })}
          placeholder={t('Add')}
          value={typed}
          onValueChange={setTyped}
          onBlur={addTyped}
          onKeyDown={onEnter(addTyped)}
        />
      </div>
      <OptionButtons {...props} name={name} />
      {openValue !== null && option.values.includes(openValue) && (
        <ValueEditor key={openValue} {...props} value={openValue} onClose={() => setClickedValue(null)} />
      )}
      {error && (
        <small class="due" role="alert">
          {error}
        </small>
      )}
    </div>
  )
}

const OptionButtons = ({ index, edit, name }: OptionProps & { name: string }) => (
  <div class="option-buttons">
    {index > 0 && (
      <Button
        class="close"
        aria-label={t('Move {name} up', { name })}
        onClick={() => edit(form => moveOption(form, index, index - 1))}
        label="↑"
      />
    )}
    <Button
      class="close"
      icon="close"
      aria-label={t('Remove the option {name}', { name })}
      onClick={() => edit(form => removeOption(form, index))}
    />
  </div>
)

/** Handles Enter in an input, where it would otherwise save the whole product. */
const onEnter = (action: () => void) => (event: KeyboardEvent) => {
  if (event.key !== 'Enter' || event.isComposing) return
  event.preventDefault()
  action()
}

function ValueEditor({ option, index, edit, value, onClose }: OptionProps & { value: string; onClose: () => void }) {
  const position = option.values.indexOf(value)
  const isTaken = isNewNameTaken(option)

  const setText = (text: string) =>
    edit(form => updateOption(form, index, { renaming: text === value ? undefined : { value, text } }))

  const rename = () => {
    if (isTaken) return
    edit(finishRenamings)
    onClose()
    focusLater(`.option:nth-child(${index + 1}) .chip:nth-child(${position + 1}) button`)
  }

  const move = (to: number) => {
    if (to >= 0 && to < option.values.length) edit(form => moveOptionValue(form, index, position, to))
  }

  return (
    <div class="value-editor row wrap">
      <Input
        aria-label={t('New name for {value}', { value })}
        aria-invalid={isTaken ? true : undefined}
        maxLength={maxListingLabelLength}
        value={option.renaming?.text ?? value}
        onValueChange={setText}
        onKeyDown={onEnter(rename)}
      />
      <Button aria-label={t('Move {value} earlier', { value })} onClick={() => move(position - 1)} label="←" />
      <Button aria-label={t('Move {value} later', { value })} onClick={() => move(position + 1)} label="→" />
      <Button onClick={rename} label={t('Done')} />
      {isTaken && (
        <small class="due" role="alert">
          {t('This option already has that value.')}
        </small>
      )}
    </div>
  )
}
