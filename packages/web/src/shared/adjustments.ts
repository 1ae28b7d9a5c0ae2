import { t } from './i18n.ts'

/** The adjustments that the online store adds to a paid order. It always saves them under their English titles. */
const storeAdjustmentLabels: ReadonlyMap<string, string> = new Map([
  ['Discount', t('Discount')],
  ['Tax', t('Tax')],
  ['Payment difference', t('Payment difference')],
])

export const translateAdjustmentTitle = (title: string): string => storeAdjustmentLabels.get(title) ?? title

export const isStoreAdjustment = (title: string): boolean => storeAdjustmentLabels.has(title)
