import { countCharacters, takeCharacters } from '@bazaar/contract/util/text'

interface LengthLimitProps {
  maxLength: number
  onBeforeInput: (event: InputEvent) => void
}

/**
 * The props that limit a text field to `maxCharacters`, counted as the server counts them. A browser's `maxLength`
 * counts an emoji as two units, so before each edit, it's raised by one for each emoji that the field will have.
 */
export function limitLength(maxCharacters: number): LengthLimitProps {
  const onBeforeInput = ({ currentTarget, inputType, data }: InputEvent): void => {
    const field = currentTarget as HTMLInputElement | HTMLTextAreaElement

    // Undo and redo don't say which text they bring back, and all of it may be emojis.
    if (inputType.startsWith('history')) {
      field.maxLength = 2 * maxCharacters
      return
    }

    const kept = field.value.slice(0, field.selectionStart ?? 0) + field.value.slice(field.selectionEnd ?? 0)
    const allowed = takeCharacters(kept + (data ?? ''), maxCharacters)
    field.maxLength = maxCharacters + allowed.length - countCharacters(allowed)
  }

  return { maxLength: maxCharacters, onBeforeInput }
}
