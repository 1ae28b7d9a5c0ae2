import { type Alert, dayMs, getBodyLoss, ordersPerBuyerPage, recordPaths } from '@bazaar/contract'
import type { RecordCache } from '../../records/record-cache.ts'

/** How long an alert lasts if the shop goes on by itself, and so can't tell when the seller has dealt with the loss. */
export const lossNoticeMs = 7 * dayMs

/** How many of the affected listings an alert names. */
const maxNamedListings = 10

type Records = Pick<RecordCache, 'get' | 'list'>

const problemsByCause = {
  buyers: 'Customer details and notes were lost. Stripe fills in what it knows. Repeat any corrections.',
  texts: 'The descriptions of listings were lost. Enter them again under Products.',
  image: 'A product image was lost. Upload it again under Products.',
  'brand-image': "One of the store's own images was lost. Upload it again in Settings.",
  settings: "The store's settings were lost. Enter them again in Settings, and reopen the store.",
  secrets: 'The Stripe API key and the email account were lost. Enter them again in Settings.',
  bucket: "The backup bucket's access key was lost. Enter it again in Settings > Backups.",
  webhook: 'A webhook was lost. Remove it and add it again with bazaar hooks.',
  emails: "The list of customers' emails was lost. Resend any that hadn't gone out.",
  other: 'An internal record was lost, and the shop goes on without it.',
}

type Cause = keyof typeof problemsByCause

/** The first matching prefix counts. */
const causesByPrefix: readonly (readonly [string, Cause])[] = [
  [recordPaths.buyers, 'buyers'],
  [recordPaths.listingTexts, 'texts'],
  [recordPaths.imageThumbnails, 'other'],
  [recordPaths.images, 'image'],
  [recordPaths.brandImages, 'brand-image'],
  [recordPaths.storeSettings, 'settings'],
  [recordPaths.storeSecrets, 'secrets'],
  [recordPaths.backupBucket, 'bucket'],
  [recordPaths.webhooks, 'webhook'],
  [recordPaths.emailOutbox, 'emails'],
  [recordPaths.emailExtraOutbox, 'emails'],
  [recordPaths.emailMessageOutbox, 'emails'],
]

const selfReplacingCauses: readonly Cause[] = ['buyers', 'emails', 'other']

/** Says for each lost body what it held, and how to replace it. */
export function listLostRecordAlerts(records: Records, now: number): Alert[] {
  return records.list(recordPaths.bodyLosses).flatMap((note): Alert[] => {
    const path = note.path.slice(recordPaths.bodyLosses.length)
    const cause = causesByPrefix.find(([prefix]) => path.startsWith(prefix))?.[1] ?? 'other'
    const loss = getBodyLoss(records, path)
    if (loss === null) return []
    if (selfReplacingCauses.includes(cause) ? Math.abs(now - loss.at) >= lossNoticeMs : loss.isReplaced) return []

    const subject = findSubject(records, path, cause)
    const message = `${problemsByCause[cause]}${subject && ` This affects ${subject}.`} Check the server's disk.`
    const since = new Date(loss.at).toISOString()
    return [{ kind: 'record-lost', since, cause, ...(subject && { subject }), message }]
  })
}

/** Names the affected orders or listings. Returns '' if there are none. */
function findSubject(records: Records, path: string, cause: Cause): string {
  const id = path.slice(path.lastIndexOf('/') + 1)

  if (cause === 'buyers') {
    const firstNumber = Number(id) * ordersPerBuyerPage
    return `#${Math.max(firstNumber, 1)}–#${firstNumber + ordersPerBuyerPage - 1}`
  }
  if (cause !== 'texts' && cause !== 'image') return ''

  const listings = records.list(recordPaths.listings).filter(({ value }) => value?.includes(id))
  const titles = listings.slice(0, maxNamedListings).map(({ value = '' }) => JSON.parse(value).title)
  return titles.join(', ') + (listings.length > titles.length ? ', …' : '')
}
