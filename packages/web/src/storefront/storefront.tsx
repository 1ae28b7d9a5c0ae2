import type { StorefrontContent, StorefrontPageData } from '@bazaar/contract'
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { t } from '../shared/i18n.ts'
import { BrowsePage, getBrowseHeading } from './pages/browse-page.tsx'
import { getSelectionLink, type OptionSelection } from './pages/option-picker.tsx'
import { type ChosenItem, StoreProductPage } from './pages/product-page.tsx'
import { storefrontInfo, toStoreUrl } from './state/store-info.ts'
import { StoreFrame } from './ui/frame.tsx'
import { RichText } from './ui/rich-text.tsx'

/** Everything but `data` depends on the browser's storage, so the server leaves it out. */
interface StorefrontProps {
  data: StorefrontPageData
  cartCount?: number
  /** The content of the cart, order, or withdrawal page. */
  checkoutPage?: ComponentChildren
  onAddToCart?: (item: ChosenItem) => void
}

export function Storefront(props: StorefrontProps) {
  const { content, link } = props.data

  // A product's selected options are kept here, because the links to other languages have them too.
  const [selection, setSelection] = useState(content.kind === 'product' ? content.selection : [])

  return (
    <StoreFrame link={getSelectionLink(link, selection)} cartCount={props.cartCount ?? 0}>
      <PageContent {...props} selection={selection} onSelect={setSelection} />
    </StoreFrame>
  )
}

interface PageContentProps extends StorefrontProps {
  selection: OptionSelection
  onSelect: (selection: OptionSelection) => void
}

function PageContent({ data: { content }, checkoutPage, selection, onSelect, onAddToCart }: PageContentProps) {
  switch (content.kind) {
    case 'home':
    case 'category':
    case 'search':
      return <BrowsePage content={content} />
    case 'product':
      return <StoreProductPage content={{ ...content, selection }} onSelect={onSelect} onAddToCart={onAddToCart} />
    case 'policy':
      return (
        <main>
          <div class="page article stack">
            <h1>{content.title}</h1>
            <RichText nodes={content.text} />
          </div>
        </main>
      )
    case 'not-found':
      return <ErrorPage content={content} text={t('This page doesn’t exist, or the product is no longer for sale.')} />
    case 'unavailable':
      return <ErrorPage content={content} text={t('Please try again in a moment.')} />
    default:
      return <main class="checkout">{checkoutPage ?? <ScriptNotice />}</main>
  }
}

const ScriptNotice = () => (
  <>
    <noscript>
      <p class="page narrow notice">{t('Please turn on JavaScript to use this page.')}</p>
    </noscript>
    <p class="script-error delayed">{t('This page isn’t working properly. Reload it, or update your browser.')}</p>
  </>
)

const ErrorPage = ({ content, text }: { content: StorefrontContent; text: string }) => (
  <main>
    <div class="page narrow stack">
      <h1>{getPageName(content)}</h1>
      <p class="quiet">{text}</p>
      <p>
        <a class="button primary" href={toStoreUrl('')}>
          {t('Continue shopping')}
        </a>
      </p>
    </div>
  </main>
)

/** Returns the text for the browser's tab and for search engines. */
export function getStorefrontTitle(content: StorefrontContent): string {
  return [getPageName(content), storefrontInfo.value.name].filter(Boolean).join(' – ') || t('Shop')
}

function getPageName(content: StorefrontContent): string {
  switch (content.kind) {
    case 'home':
      return ''
    case 'category':
    case 'search':
      return getBrowseHeading(content)
    case 'product':
    case 'policy':
      return content.title
    case 'cart':
      return t('Cart')
    case 'order':
      return t('Your order')
    case 'withdraw':
      return t('Withdraw from contract')
    case 'not-found':
      return t('Page not found')
    case 'unavailable':
      return t('The store is temporarily unavailable')
  }
}
