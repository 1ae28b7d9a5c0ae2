/** Asks how many units are on hand, when someone reports an item as missing or found. */
import type { Product } from '@bazaar/contract'
import { planCount } from '@bazaar/products'
import { signal } from '@preact/signals'
import { useState } from 'preact/hooks'
import { apiGet, catchApiError } from '../../../shared/api.ts'
import { t } from '../../../shared/i18n.ts'
import { useAsyncData } from '../../../shared/ui/hooks.ts'
import { formatInteger } from '../../state/format.ts'
import { findKnownSku } from '../../state/listing-state.ts'
import { getProductPath, saveStockCount } from '../../state/product-api.ts'
import { syncProducts } from '../../state/product-sync.ts'
import { Button } from '../../ui/button.tsx'
import { Dialog, DialogActions } from '../../ui/dialog.tsx'
import { TextField } from '../../ui/fields.tsx'
import { ErrorAlert, Form, type GetFormField } from '../../ui/form.tsx'
import { parseQuantityInput, requireValidNumber } from '../../ui/number-input.ts'
import { showToast } from '../../ui/toast-state.ts'
import { fetchOpenOrders } from '../model/open-orders.ts'
import { countOrderedUnits } from '../model/shortages.ts'

type Question = { name: string; onSaved?: (() => void) | undefined }

const question = signal<Question | null>(null)
const getTitle = (name: string): string => findKnownSku(name)?.product.title ?? name

export function askForCount(name: string, onSaved?: () => void): void {
  question.value = { name, onSaved }
}

function close(): void {
  question.value = null
}

export const CountButton = ({ name, onSaved }: Question) => (
  <Button
    variant="link"
    class="count-link"
    onClick={() => askForCount(name, onSaved)}
    label={t('Count {product}', { product: getTitle(name) })}
  />
)

/** Shows the question that `askForCount` asks. */
export const CountDialog = () => question.value && <CountForm {...question.value} />

function CountForm({ name, onSaved }: Question) {
  const [attempt, setAttempt] = useState(0)
  const { data: product, error } = useAsyncData(() => fetchProduct(name), [attempt])

  const save = async (getField: GetFormField) => {
    if (product === null) return

    const parsed = parseQuantityInput(getField('counted'))
    const found = requireValidNumber(Number(parsed) < 0 ? t('Type a whole number.') : parsed)
    const counted = await saveAllowedCount(product, found).catch(failure => {
      setAttempt(attempt + 1)
      throw failure
    })

    if (counted < found) {
      showToast(
        t('Saved {units}. Ask someone with the Products permission to count the rest.', {
          units: formatInteger(counted),
        }),
      )
    }
    close()
    onSaved?.()
  }

  return (
    <Dialog title={t('Count {product}', { product: getTitle(name) })} onClose={close}>
      <Form class="stack" onSubmit={save}>
        <TextField
          label={t('How many do you have, including those being packed?')}
          name="counted"
          inputMode="numeric"
          autoFocus
          required
        />
        <ErrorAlert error={error} />
        <DialogActions onCancel={close}>
          <Button type="submit" variant="primary" disabled={product === null} label={t('Save count')} />
        </DialogActions>
      </Form>
    </Dialog>
  )
}

async function fetchProduct(name: string): Promise<Product> {
  if (findKnownSku(name)?.isActive) return (await apiGet(getProductPath(name))).data

  // A lookup doesn't find an archived product.
  await syncProducts()
  return findKnownSku(name)?.product ?? (await apiGet(getProductPath(name))).data
}

/** Returns the count that was saved. That's less than `found` if a packer has found more than they reported missing. */
async function saveAllowedCount(product: Product, found: number): Promise<number> {
  const save = (counted: number) =>
    saveStockCount({ ...planCount(product, counted), ifCorrections: product.corrections })

  const error = await catchApiError(() => save(found))
  if (error === null) return found
  if (error.reason !== 'FORBIDDEN') throw error

  const counted = Math.min(found, await findPackerLimit(product))
  await save(counted)
  return counted
}

/** The highest count that puts no more units on sale. */
async function findPackerLimit({ name, onShelf = 0, shortage = 0 }: Product): Promise<number> {
  if (onShelf > 0 || shortage === 0) return onShelf + shortage

  // With nothing on hand, the shortage may include units that have already shipped.
  return (await fetchOpenOrders([name])).reduce((sum, order) => sum + countOrderedUnits(order, name), 0)
}
