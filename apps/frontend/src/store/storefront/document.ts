import { hash } from 'node:crypto'
import type { StorefrontPageData } from '@bazaar/contract'
import { adjustAccent } from '@bazaar/contract/store/color'
import type { StorefrontBundle } from './bundles.ts'
import { escapeMarkup, toEmbeddedJson } from './markup.ts'
import { renderMetadata } from './metadata.ts'
import type { PageRequest } from './page-request.ts'

/** Renders a whole HTML document, and the Content-Security-Policy that allows its styles. */
export function renderStorefrontDocument(
  bundle: StorefrontBundle,
  data: StorefrontPageData,
  { language, basePath, shopUrl }: PageRequest,
): { html: string; policy: string } {
  const { title, body } = bundle.renderer.renderStorefront(data)
  const { accentColor, logo } = data.store

  // The styles are inline, so that the page can be painted after one round trip.
  const accents = `--light-accent:${adjustAccent(accentColor, 'light')};--dark-accent:${adjustAccent(accentColor, 'dark')}`
  const style = `${bundle.style}:root{${accents}}`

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
