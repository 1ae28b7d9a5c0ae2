import { getStorageKey, safeSessionStorage } from '../../shared/storage.ts'

export const getDraftStorageKey = (draftKey: string): string => getStorageKey(`typed ${draftKey}`)

export const discardDraft = (draftKey: string): void => safeSessionStorage.removeItem(getDraftStorageKey(draftKey))

export function restoreDraft(form: HTMLFormElement, storageKey: string): void {
  const entries: [name: string, value: string][] = JSON.parse(safeSessionStorage.getItem(storageKey) || '[]')
  for (const [name, value] of entries) {
    const field = form.elements.namedItem(name) as HTMLInputElement | HTMLSelectElement | null
    if (field === null || field.type === 'checkbox') continue

    field.value = value
    field.dispatchEvent(new InputEvent('input', { bubbles: true }))
  }
}
