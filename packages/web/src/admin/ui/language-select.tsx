import { language, supportedLanguages, t } from '../../shared/i18n.ts'
import { getStorageKey, safeLocalStorage } from '../../shared/storage.ts'

const key = getStorageKey('language')

function speak(chosen: string): void {
  safeLocalStorage.setItem(key, chosen)
  location.search = `lang=${chosen}`
}

/** Loads the page again if it is not in the language that the user has chosen on an earlier visit. */
export function restoreSavedLanguage(): void {
  const chosen = safeLocalStorage.getItem(key)
  if (chosen !== null && chosen !== language && location.search === '') speak(chosen)
}

export const LanguageSelect = () => (
  <select aria-label={t('Language')} value={language} onChange={event => speak(event.currentTarget.value)}>
    {supportedLanguages.map(code => (
      <option key={code} value={code}>
        {new Intl.DisplayNames(code, { type: 'language' }).of(code)}
      </option>
    ))}
  </select>
)
