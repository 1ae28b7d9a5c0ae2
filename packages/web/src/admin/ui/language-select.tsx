import { language, supportedLanguages, t } from '../../shared/i18n.ts'
import { getStorageKey, safeLocalStorage } from '../../shared/storage.ts'

const storageKey = getStorageKey('language')

function switchLanguage(code: string): void {
  safeLocalStorage.setItem(storageKey, code)
  location.search = `lang=${code}`
}

/** Reloads the page if it isn't in the language that the user chose on an earlier visit. */
export function restoreSavedLanguage(): void {
  const savedLanguage = safeLocalStorage.getItem(storageKey)
  if (savedLanguage !== null && savedLanguage !== language && location.search === '') switchLanguage(savedLanguage)
}

export const LanguageSelect = () => (
  <select aria-label={t('Language')} value={language} onChange={event => switchLanguage(event.currentTarget.value)}>
    {supportedLanguages.map(code => (
      <option key={code} value={code}>
        {new Intl.DisplayNames(code, { type: 'language' }).of(code)}
      </option>
    ))}
  </select>
)
