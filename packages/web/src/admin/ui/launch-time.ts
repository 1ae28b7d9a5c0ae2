import { t } from '../../shared/i18n.ts'

/** The value of a field that has only a part of a date and time. */
export const incompleteTime = 'incomplete'

/** Returns what is wrong with a launch time that isn't empty. */
export function checkLaunchTime(text: string): string | undefined {
  if (text === incompleteTime) return t('Enter both a date and a time, or leave this empty.')
  return Date.parse(text) > Date.now() ? undefined : t('Choose a time in the future, or leave this empty.')
}

/** A launch time in the past no longer matters, so its field is empty. */
export function toLaunchTimeInput(opens: string | null): string {
  const opensAt = new Date(opens ?? 0)
  if (opensAt.getTime() <= Date.now()) return ''

  const localTime = new Date(opensAt.getTime() - opensAt.getTimezoneOffset() * 60_000)
  return localTime.toISOString().slice(0, 16)
}
