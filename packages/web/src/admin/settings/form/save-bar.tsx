import { useEffect } from 'preact/hooks'
import { t } from '../../../shared/i18n.ts'
import { useAction } from '../../../shared/ui/hooks.ts'
import { buildHref, navigate, route } from '../../state/router.ts'
import { getErrorMessages } from '../../ui/error-messages.ts'
import { SaveBar } from '../../ui/fields.tsx'
import { Notice } from '../../ui/layout.tsx'
import { showToast } from '../../ui/toast-state.ts'
import { discardDrafts, draftNames, fieldErrors, getSettingName, hasDrafts, saveDrafts } from './drafts.ts'
import { type SettingName, settingInfo } from './form-values.ts'

// Unsaved changes belong to this tab, so closing it would lose them.
addEventListener('beforeunload', event => {
  if (hasDrafts.peek()) event.preventDefault()
})

/** Saves or discards the changes in all sections together. */
export function SettingsSaveBar() {
  useEffect(() => remindOfDrafts, [])
  return hasDrafts.value ? <UnsavedChanges /> : null
}

function remindOfDrafts(): void {
  if (hasDrafts.peek()) showToast(t('Your changes aren’t saved yet. They’re waiting for you in Settings.'))
}

const isInView = (name: SettingName): boolean => settingInfo[name].section === (route.peek().itemId ?? 'store')
const listInvalidSettings = (): SettingName[] => Object.keys(fieldErrors.peek()).map(getSettingName)

function UnsavedChanges() {
  const { run, isBusy, error } = useAction()

  const save = async () => {
    // An error in another section doesn't keep the owner from saving the one on the screen.
    const hasDraftsInView = draftNames.peek().some(isInView)
    if (!(await saveDrafts(name => isInView(name) || !hasDraftsInView))) return showFirstError()

    const unsaved = new Set(listInvalidSettings().map(name => settingInfo[name].label))
    const fields = [...unsaved].join(', ')
    showToast(fields ? t('Saved, except for these incomplete fields: {fields}.', { fields }) : t('Settings saved.'))
  }

  return (
    <div class="settings-save">
      {error && <Notice isAlert>{getErrorMessages(error).join(' ')}</Notice>}
      <SaveBar isBusy={isBusy} onDiscard={discardDrafts} onSave={() => run(save)} />
    </div>
  )
}

/** Moves the focus to a field with an error, which may be in another section. */
export function showFirstError(): void {
  const names = listInvalidSettings()
  const [first] = names
  if (first !== undefined && !names.some(isInView)) navigate(buildHref('settings', settingInfo[first].section))

  requestAnimationFrame(() => document.querySelector<HTMLElement>('.settings [aria-invalid]')?.focus())
}
