import { translateTitle } from '@bazaar/contract/store/standard-titles'
import type { ComponentChildren } from 'preact'
import { language, t } from '../../shared/i18n.ts'
import { formatStorePrice, toStoreUrl } from '../state/store-info.ts'

type AmountRowProps = { label: string; amount: ComponentChildren; note?: string; isTotal?: boolean }

export const AmountRow = ({ label, amount, note, isTotal }: AmountRowProps) => (
  <div class={isTotal ? 'total' : undefined}>
    <span>
      {label}
      {note && <small>{note}</small>}
    </span>
    <span class="money">{amount}</span>
  </div>
)

/** A page with nothing to show but a heading and the way back. */
export const MessagePage = ({ title, children }: { title: string; children?: ComponentChildren }) => (
  <div class="page narrow stack">
    <h1>{title}</h1>
    {children}
    <p>
      <a class="button primary" href={toStoreUrl('')}>
        {t('Continue shopping')}
      </a>
    </p>
  </div>
)

export const LoadingPage = ({ title, isUnreachable }: { title: string; isUnreachable: boolean }) => (
  <div class="page stack">
    <h1>{title}</h1>
    <p class="quiet" role="status">
      {isUnreachable ? t('We can’t reach the store. This page keeps trying.') : t('Loading…')}
    </p>
  </div>
)

export const formatShippingPrice = (price: number): string => (price === 0 ? t('Free') : formatStorePrice(price))

/** A title that the shop suggested is saved in the admin's language. */
export const translateMethodTitle = (title: string): string => translateTitle(title, language)

const regionNames = new Intl.DisplayNames(language, { type: 'region' })

export const formatCountry = (code: string): string => regionNames.of(code) ?? code
