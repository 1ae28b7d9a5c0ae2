import { maxNameLength } from '@bazaar/contract/api/limits'
import { t } from '../../../shared/i18n.ts'
import { ImageListEditor } from '../../images/image-list-editor.tsx'
import type { ImageList } from '../../images/upload-queue.ts'
import { Field, MoneyInput, TextField } from '../../ui/fields.tsx'
import { Card } from '../../ui/layout.tsx'
import type { EditorProps } from './editor-state.ts'
import { createPastedLink } from './paste-link.ts'
import type { ProductForm } from './product-form.ts'

export function BasicsCard({ form, errors, edit, imageList }: EditorProps & { imageList: ImageList }) {
  const set = (changes: Partial<ProductForm>) => edit(current => ({ ...current, ...changes }))
  const ownPriceCount = form.variants.filter(({ isActive, price }) => isActive && price.trim() !== '').length

  return (
    <Card>
      <div class="basics">
        <TextField
          label={t('Title')}
          value={form.title}
          maxLength={maxNameLength}
          error={errors.title}
          onValueChange={title => set({ title })}
        />
        <Field
          label={t('Price')}
          error={errors.price}
          hint={ownPriceCount > 0 && t('{count} variants have their own price.', { count: ownPriceCount })}
        >
          <MoneyInput
            value={form.price}
            aria-invalid={errors.price ? true : undefined}
            onValueChange={price => set({ price })}
          />
        </Field>
      </div>
      <div class="field">
        {t('Images')}
        <ImageListEditor images={form.images} list={imageList} />
      </div>
      <Field
        label={t('Description')}
        error={errors.description}
        hint={t('To add a link, select some text and paste a web address. **Bold**, *italics*, and lists work too.')}
      >
        <textarea
          class="description"
          value={form.description}
          aria-invalid={errors.description ? true : undefined}
          onInput={event => set({ description: event.currentTarget.value })}
          onPaste={pasteLink}
        />
      </Field>
    </Card>
  )
}

function pasteLink(event: ClipboardEvent): void {
  const textArea = event.currentTarget as HTMLTextAreaElement
  const selection = textArea.value.slice(textArea.selectionStart, textArea.selectionEnd)
  const link = createPastedLink(selection, event.clipboardData?.getData('text/plain') ?? '')

  // Unlike setting the value, `execCommand` keeps the browser's undo history.
  if (link !== null && document.execCommand('insertText', false, link)) event.preventDefault()
}
