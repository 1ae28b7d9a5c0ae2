/** The entry point of the server bundles. The frontend loads one for each language. */
import type { StorefrontRenderer } from '@bazaar/contract'
import { renderToString } from 'preact-render-to-string'
import { setPageData } from './state/store-info.ts'
import { getStorefrontTitle, Storefront } from './storefront.tsx'

export const renderStorefront: StorefrontRenderer['renderStorefront'] = data => {
  setPageData(data)
  return { title: getStorefrontTitle(data.content), body: renderToString(<Storefront data={data} />) }
}
