import { useEffect } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { useAction } from '../../shared/ui/hooks.ts'
import { buildHref, navigate, route } from '../router.ts'
import { SaveBar } from '../ui/fields.tsx'
import { getErrorMessages } from '../ui/form.tsx'
import { Notice } from '../ui/layout.tsx'
import { showToast } from '../ui/toast.tsx'
import { discardDrafts, fieldErrors, getSettingName, hasDrafts, saveDrafts } from './drafts.ts'
import { settingInfo } from './form-values.ts'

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

function UnsavedChanges() {
  const { run, isBusy, error } = useAction()

  const save = async () => {
    if (await saveDrafts()) showToast(t('Settings saved.'))
    else showFirstError()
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
  const sections = Object.keys(fieldErrors.peek()).map(path => settingInfo[getSettingName(path)].section)
  const [firstSection] = sections
  const isInView = sections.includes(route.peek().itemId ?? 'store')
  if (firstSection !== undefined && !isInView) navigate(buildHref('settings', firstSection))

  requestAnimationFrame(() => document.querySelector<HTMLElement>('.settings [aria-invalid]')?.focus())
}
