import type { Listing } from '@bazaar/contract'
import { maxListingVariants } from '@bazaar/contract/store/listing-rules'
import { useLayoutEffect, useState } from 'preact/hooks'
import { t } from '../../../shared/i18n.ts'
import { Input } from '../../../shared/ui/components.tsx'
import { Button } from '../../ui/button.tsx'
import type { EditorProps } from './editor-state.ts'
import { activateVariant, findVariantByValues, listCombinations } from './option-edits.ts'
import { getVariantLabel } from './product-form.ts'
import { describeStockTotals, getVariantInputProps, type VariantField, variantFieldLabels } from './variant-fields.ts'
import { VariantList, VariantPhotoButton } from './variant-list.tsx'

/** With more values than this, an option doesn't fit across the card, and every variant gets its own row. */
const maxMatrixColumns = 8

type MatrixTab = VariantField | 'manage'
type VariantMatrixProps = EditorProps & { listing: Listing | null; onSplit: () => Promise<void> }

const tabLabels: Record<MatrixTab, string> = { ...variantFieldLabels, limit: t('Limit'), manage: t('Manage') }

export function VariantMatrix(props: VariantMatrixProps) {
  const { form, errors } = props
  const [tab, setTab] = useState<MatrixTab>('stock')

  const listErrors = (field: string) => form.variants.filter(({ key }) => errors[`${field} ${key}`] !== undefined)
  const invalidTabs = (Object.keys(variantFieldLabels) as VariantField[]).filter(field => listErrors(field).length > 0)

  // A failed save shows the tab with the error, unless the user is busy correcting another one.
  const hasErrors = invalidTabs.length > 0
  useLayoutEffect(() => {
    if (!invalidTabs.some(field => field === tab)) setTab(invalidTabs[0] ?? tab)
  }, [hasErrors])

  const hints: Record<MatrixTab, string> = {
    stock: describeStockTotals(form),
    price: t('Leave a price blank to use the product’s price.'),
    sku: t('Optional. Used for imports and scanning.'),
    limit: t('How many of each variant one online order can have. Leave blank for no limit.'),
    manage: props.listing ? '' : t('To split a variant off into its own product, save your changes first.'),
  }

  return (
    <div>
      <div class="tabs">
        {(Object.keys(tabLabels) as MatrixTab[]).map(name => (
          <button key={name} type="button" aria-pressed={name === tab} onClick={() => setTab(name)}>
            {tabLabels[name]}
          </button>
        ))}
      </div>
      {tab === 'manage' ? <VariantList {...props} /> : <MatrixTable {...props} field={tab} />}
      {invalidTabs.flatMap(field =>
        listErrors(field).map(variant => (
          <p key={`${field} ${variant.key}`} class="foot due" role="alert">
            {`${variantFieldLabels[field]}, ${getVariantLabel(form, variant)}: ${errors[`${field} ${variant.key}`]}`}
          </p>
        )),
      )}
      <p class="foot">{hints[tab]}</p>
    </div>
  )
}

type TableProps = EditorProps & { field: VariantField }

/** The last option runs across the table, and the others run down. */
function MatrixTable(props: TableProps) {
  const { form, field } = props
  const lastValues = form.options.at(-1)?.values ?? []
  const combinationCount = form.options.reduce((count, { values }) => count * (values.length || 1), 1)

  // An imported product can offer a few combinations out of thousands.
  const isSparse = combinationCount > maxListingVariants
  const isGrid = !isSparse && form.options.length > 1 && lastValues.length > 0 && lastValues.length <= maxMatrixColumns
  const rows = isSparse
    ? form.variants.map(({ values }) => values)
    : listCombinations(isGrid ? form.options.slice(0, -1) : form.options)

  return (
    <div class="matrix-scroller">
      <table class={`matrix ${isGrid ? 'grid' : ''} ${field}`} aria-label={variantFieldLabels[field]}>
        {isGrid && (
          <thead>
            <tr>
              <td />
              {lastValues.map(value => (
                <th key={value} scope="col">
                  {value}
                </th>
              ))}
            </tr>
          </thead>
        )}
        <tbody>
          {rows.map(row => (
            <tr key={row.join('\n')}>
              <th scope="row">
                <span class="row">
                  <VariantPhotoButton {...props} values={row} />
                  {joinValues(row)}
                </span>
              </th>
              {(isGrid ? lastValues.map(value => [...row, value]) : [row]).map(values => (
                <td key={values.at(-1)}>
                  <MatrixCell {...props} values={values} />
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

const joinValues = (values: readonly string[]): string => values.filter(Boolean).join(' / ')

function MatrixCell({ values, field, ...editor }: TableProps & { values: string[] }) {
  const variant = findVariantByValues(editor.form, values)
  const product = joinValues(values)

  if (!variant?.isActive) {
    const add = () => editor.edit(form => activateVariant(form, values))
    return <Button icon="plus" aria-label={t('Add {product}', { product })} onClick={add} />
  }

  return (
    <Input
      aria-label={t('{label} of {product}', { label: variantFieldLabels[field], product })}
      aria-invalid={editor.errors[`${field} ${variant.key}`] ? true : undefined}
      {...getVariantInputProps(editor, variant, field)}
    />
  )
}
