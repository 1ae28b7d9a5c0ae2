import { t } from '../../../shared/i18n.ts'
import { TextField } from '../../ui/fields.tsx'
import { Card } from '../../ui/layout.tsx'
import type { EditorProps } from './editor-state.ts'
import { hasOptionValues } from './product-form.ts'
import { describeStockTotals, getVariantInputProps, variantFieldLabels } from './variant-fields.ts'

/** The stock, SKU, and purchase limit of a product without options. With options, the variant matrix has them. */
export function InventoryCard(editor: EditorProps) {
  const { form, errors } = editor
  const [variant] = form.variants
  if (variant === undefined || hasOptionValues(form)) return null

  const hints = {
    stock: describeStockTotals(form),
    sku: t('Optional. Used for imports and scanning.'),
    limit: t('Per online order. Leave blank for no limit.'),
  }

  return (
    <Card title={t('Inventory')}>
      <div class="inventory-fields">
        {(['stock', 'sku', 'limit'] as const).map(field => (
          <TextField
            key={field}
            label={variantFieldLabels[field]}
            hint={hints[field]}
            error={errors[`${field} ${variant.key}`]}
            {...getVariantInputProps(editor, variant, field)}
          />
        ))}
      </div>
    </Card>
  )
}
