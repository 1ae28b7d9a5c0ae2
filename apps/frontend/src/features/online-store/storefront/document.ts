import { hash } from 'node:crypto'
import type { StorefrontInfo, StorefrontPageData } from '@bazaar/contract'
import { adjustAccent } from '@bazaar/contract/store/color'
import type { StorefrontBundle } from './bundles.ts'
import { escapeMarkup, toEmbeddedJson } from './markup.ts'
import { renderMetadata } from './metadata.ts'
import type { PageRequest } from './page-request.ts'

/** The media query of every dark style. It names the screen, so a printout is light with any appearance. */
const darkQuery = /screen and \(prefers-color-scheme: ?dark\)/g

/** What replaces that query if the seller has chosen one appearance for all visitors. */
const forcedDarkQueries = { light: 'not all', dark: 'screen' } as const

/** Light surfaces show the accent at 6% opacity. These are the last digits of `#rrggbbaa`. */
const tintAlpha = '0f'

/** Renders a whole HTML document, and the Content-Security-Policy that allows its styles. */
export function renderStorefrontDocument(
  bundle: StorefrontBundle,
  data: StorefrontPageData,
  { language, basePath, shopUrl }: PageRequest,
): { html: string; policy: string } {
  const { title, body } = bundle.renderer.renderStorefront(data)
  const { logo } = data.store

  // The styles are inline, so that the page can be painted after one round trip.
  const style = applyBranding(bundle.style, data.store)

  const html = [
    '<!doctype html>',
    `<html lang="${language}" translate="no" data-languages="${bundle.languages.join(' ')}">`,
    '<head>',
    '<meta charset="utf-8">',
    '<meta name="viewport" content="width=device-width,initial-scale=1">',
    `<base href="${basePath}">`,
    `<title>${escapeMarkup(title)}</title>`,
    `<link rel="icon" href="${escapeMarkup(logo?.url ?? 'data:,')}">`,
    ...renderMetadata(data, title, shopUrl),
    `<style>${style}</style>`,
    `<script type="module" src="assets/${bundle.scriptName}"></script>`,
    '</head>',
    '<body>',
    // Cloudflare hides email addresses outside these comments, and the policy blocks its script that restores them.
    `<!--email_off--><div id="app">${body}</div><!--/email_off-->`,
    `<script type="application/json" id="page-data">${toEmbeddedJson(data)}</script>`,
    '</body>',
    '</html>',
  ].join('\n')

  const policy = [
    "default-src 'none'",
    "script-src 'self'",
    `style-src 'sha256-${hash('sha256', style, 'base64')}'`,
    "connect-src 'self'",
    "img-src 'self' data:",
    "base-uri 'self'",
    "form-action 'self'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
  ].join('; ')

  return { html, policy }
}

function applyBranding(style: string, { accentColor, appearance }: StorefrontInfo): string {
  const rules = appearance === 'auto' ? style : style.replace(darkQuery, forcedDarkQueries[appearance])
  const light = adjustAccent(accentColor, 'light')
  const dark = adjustAccent(accentColor, 'dark')

  return `${rules}:root{--light-accent:${light};--light-tint:${light}${tintAlpha};--dark-accent:${dark}}`
}
