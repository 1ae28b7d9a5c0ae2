import { getPolicyLinks } from '../settings/policy-links.ts'
import { escapeMarkup } from './markup.ts'
import { toCategoryLink } from './page-data.ts'
import type { StorefrontSources } from './sources.ts'

/**
 * The most URLs that a sitemap may have (https://www.sitemaps.org/protocol.html). Crawlers follow links to the rest.
 */
const maxSitemapUrls = 50_000

export function renderSitemap({ store, listings }: StorefrontSources, shopUrl: string): string {
  const pages = [
    { link: '' },
    ...listings.categories.map(toCategoryLink),
    ...getPolicyLinks(store.settings.pages),
    ...listings.all(),
  ]

  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    '<urlset xmlns="http://www.sitemaps.org/schemas/sitemap/0.9">',
    ...pages.slice(0, maxSitemapUrls).map(({ link }) => `<url><loc>${escapeMarkup(shopUrl + link)}</loc></url>`),
    '</urlset>\n',
  ].join('\n')
}

/** `$` and `?` end each path, so that `/cart` doesn't match a longer one. */
export function renderRobotsFile(shopUrl: string): string {
  const rules = ['shop', 'cart', 'order', 'search'].flatMap(path => [`Disallow: /${path}$`, `Disallow: /${path}?`])
  return ['User-agent: *', ...rules, '', `Sitemap: ${shopUrl}sitemap.xml\n`].join('\n')
}
