import { maxPrice } from '@bazaar/contract/api/limits'
import { ApiRequestError } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { formatCurrency, formatPlainAmount } from '../state/format.ts'
import { getProductTitle } from '../state/product-state.ts'
import { Button } from '../ui/button.tsx'
import { Dialog, DialogActions } from '../ui/dialog.tsx'
import { Field, MoneyInput } from '../ui/fields.tsx'
import { Form, type GetFormField } from '../ui/form.tsx'
import { parsePriceInput, requireValidNumber } from '../ui/number-input.ts'
import { setCartPrice } from './cart.ts'
import type { CartLine } from './cart-lines.ts'

/** Changes a product's price for the current sale. */
export function PriceDialog({ line: { name, price, usualPrice }, onClose }: { line: CartLine; onClose: () => void }) {
  const submit = async (getField: GetFormField) => {
    const text = getField('price')
    setCartPrice(name, text === '' ? usualPrice : parseSalePrice(text))
    onClose()
  }

  return (
    <Dialog title={getProductTitle(name)} onClose={onClose}>
      <Form class="stack" onSubmit={submit}>
        <Field
          label={t('Price per item in this sale')}
          hint={t('Leave it empty for the usual price, {price}.', { price: formatCurrency(usualPrice) })}
        >
          <MoneyInput
            name="price"
            data-field="price"
            placeholder={formatPlainAmount(usualPrice)}
            defaultValue={price === usualPrice ? '' : formatPlainAmount(price)}
            autofocus
          />
        </Field>
        <DialogActions onCancel={onClose}>
          <Button variant="primary" type="submit" label={t('Set price')} />
        </DialogActions>
      </Form>
    </Dialog>
  )
}

/** The shop sees the price only after the money is taken, so its limit is checked here. */
function parseSalePrice(text: string): number {
  const price = requireValidNumber(parsePriceInput(text))
  if (price <= maxPrice) return price

  throw new ApiRequestError('INVALID', t('The highest price is {price}.', { price: formatCurrency(maxPrice) }))
}
