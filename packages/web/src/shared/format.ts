import { createMoneyFormatter } from '@bazaar/contract/rules/payment-decimals'
import { language } from './i18n.ts'

/** By default, `Intl` puts a minus sign before -0, such as -3 × 0, and before anything that rounds to it. */
const unsignedZero = { signDisplay: 'negative' } as const

const integerFormatter = /* @__PURE__ */ new Intl.NumberFormat(language, unsignedZero)

export const formatInteger = (number: number): string => integerFormatter.format(Math.round(number))

export const formatWithUnit = (number: number, singular: string, plural = `${singular}s`): string =>
  `${formatInteger(number)} ${number === 1 ? singular : plural}`

/** Formatters are cached by currency, because creating one is slow and a page can format thousands of amounts. */
const currencyFormatters = new Map<string, Intl.NumberFormat>()

/** Returns the formatter for amounts of money. If the shop has no currency, it formats plain numbers. */
export function getCurrencyFormatter(
  currency: string,
  currencyDisplay: 'code' | 'symbol' = 'symbol',
): Intl.NumberFormat {
  const key = `${currency} ${currencyDisplay}`
  const cached = currencyFormatters.get(key)
  if (cached !== undefined) return cached

  const twoDecimals = { minimumFractionDigits: 2, maximumFractionDigits: 2 }
  const formatter =
    currency === ''
      ? new Intl.NumberFormat(language, { ...twoDecimals, ...unsignedZero })
      : createMoneyFormatter(language, currency, { currencyDisplay, ...unsignedZero })
  currencyFormatters.set(key, formatter)
  return formatter
}

/** Formats the time remaining, such as `14:30` for 14 minutes and 30 seconds. */
export function formatCountdown(ms: number): string {
  const hoursMinutesSeconds = new Date(Math.max(0, ms || 0)).toISOString().slice(11, 19)
  return hoursMinutesSeconds.replace(/^00:0?/, '')
}
