import type { StoreResponse } from '@bazaar/contract'
import { formatTaxNote } from '@bazaar/contract/store/tax-note'
import { apiGet } from '../../shared/api.ts'
import { language, t } from '../../shared/i18n.ts'
import { formatDateTime } from '../state/format.ts'
import { products } from '../state/product-state.ts'
import { buildHref } from '../state/router.ts'
import { remainingSampleProducts } from '../state/sample-products.ts'

/** How many of the newest orders are searched for a test order. */
const recentOrdersLimit = 100

export interface SetupStep {
  title: string
  /** What to do, or what was done. */
  text: string
  isDone: boolean
  action: string
  href: string
}

/** What the steps need to know beyond the store's settings. */
export interface SetupProgress {
  hasTestOrder: boolean
  /** Counts only nightly backups, because a download or a manual backup doesn't repeat. */
  lastBackupAt: string | null
}

export const isLive = ({ state, isTest }: StoreResponse): boolean => state !== 'none' && !isTest

export async function loadSetupProgress(isTestMode: boolean): Promise<SetupProgress> {
  const path = `/orders?abandoned=false&limit=${recentOrdersLimit}&before=${Number.MAX_SAFE_INTEGER}` as const
  const [backups, orders] = await Promise.all([apiGet('/backups'), isTestMode ? apiGet(path) : { data: [] }])

  const hasTestOrder = orders.data.some(({ payment }) => payment?.status === 'paid')
  const backupTimes = backups.data.destinations.flatMap(({ lastSuccessAt }) => lastSuccessAt ?? [])
  return { hasTestOrder, lastBackupAt: backupTimes.sort().at(-1) ?? null }
}

/** Each step checks itself off, so the list is the same in every browser. */
export function listSetupSteps(store: StoreResponse, progress: SetupProgress): SetupStep[] {
  return [...listContentSteps(store), ...listLaunchSteps(store, progress)]
}

function listContentSteps(store: StoreResponse): SetupStep[] {
  const { name, currency, delivery, isTaxChosen, pages, mail } = store
  const productCount = products.value.size - remainingSampleProducts.value.length
  const policies = pages.filter(({ text }) => text.trim() !== '')
  const isNamed = name !== '' && currency !== ''

  return [
    {
      title: t('Name your store and choose a currency'),
      isDone: isNamed,
      text: isNamed ? `${name} · ${currency}` : t('Customers see both in your store and emails.'),
      action: t('Add details'),
      href: buildHref('settings', 'store'),
    },
    {
      title: t('Add products'),
      isDone: productCount > 0,
      text:
        productCount > 0
          ? t('{count} products added', { count: productCount })
          : t('Enter them one by one, or import a spreadsheet.'),
      action: t('Add products'),
      href: buildHref('products'),
    },
    {
      title: t('Set shipping rates'),
      isDone: delivery.length > 0,
      text: listTitles(delivery) || t('Choose where you ship and what it costs, or offer pickup.'),
      action: t('Set rates'),
      href: buildHref('settings', 'shipping'),
    },
    {
      title: t('Choose how you charge tax'),
      isDone: isTaxChosen,
      text: isTaxChosen
        ? formatTaxNote(store, language) || t('Your store says nothing about tax')
        : t('Include it in your prices, add it at checkout, or charge none.'),
      action: t('Set up tax'),
      href: buildHref('settings', 'taxes'),
    },
    {
      title: t('Add your legal pages'),
      isDone: policies.length > 0,
      text:
        listTitles(policies) ||
        t('Terms, privacy, returns, and legal notice. Customers see them in your store and emails.'),
      action: t('Add pages'),
      href: buildHref('settings', 'legal'),
    },
    {
      title: t('Set up email'),
      isDone: Boolean(mail),
      text: mail
        ? t('Sent from {address}', { address: mail.from })
        : t('Send confirmations and tracking links from your own address.'),
      action: t('Set up email'),
      href: buildHref('settings', 'email'),
    },
  ]
}

function listLaunchSteps(store: StoreResponse, { hasTestOrder, lastBackupAt }: SetupProgress): SetupStep[] {
  const isConnected = store.state !== 'none'
  const isTested = hasTestOrder || isLive(store)
  const isReadyToTest = store.state === 'open' && !isTested
  const testAdvice = isReadyToTest
    ? t('Buy something in your store with the test card 4242 4242 4242 4242.')
    : t('Connect Stripe and buy something with a test card.')

  return [
    {
      title: t('Place a test order'),
      isDone: isTested,
      text: isTested ? t('Stripe is connected') : testAdvice,
      action: isReadyToTest ? t('Open store') : isConnected ? t('View payments') : t('Connect Stripe'),
      href: isReadyToTest ? './' : buildHref('settings', 'payments'),
    },
    {
      title: t('Go live'),
      isDone: isLive(store),
      text: isLive(store)
        ? t('Customers pay with real money')
        : t('Switch to real payments. Test orders stay out of your sales.'),
      action: t('Go live'),
      href: buildHref('settings', 'payments'),
    },
    {
      title: t('Turn on backups'),
      isDone: lastBackupAt !== null,
      text:
        lastBackupAt === null
          ? t('Keep a nightly backup somewhere other than this server.')
          : t('Last backup: {time}', { time: formatDateTime(lastBackupAt) }),
      action: t('Set up backups'),
      href: buildHref('settings', 'backups'),
    },
  ]
}

function listTitles(items: readonly { title: string }[]): string {
  return items.map(({ title }) => title).join(', ')
}
