import type { FastifyRequest } from 'fastify'
import type { StoreServices } from './services.ts'

/** Renders the storefront's title, and the tags from which chat apps build a preview of its link (https://ogp.me). */
export function renderStorefrontHead({ store, images }: StoreServices, { protocol, host }: FastifyRequest): string {
  const { name, text } = store.settings
  const url = `${protocol}://${host}/`
  const image = images.hasAny ? { image: `${url}store/picture` } : {}
  const properties = { title: name, description: text, url, type: 'website', ...image }

  return [
    `<title>${escapeHtml(name)}</title>`,
    `<meta name="description" content="${escapeHtml(text)}">`,
    ...Object.entries(properties).map(([key, value]) => `<meta property="og:${key}" content="${escapeHtml(value)}">`),
  ].join('\n')
}

function escapeHtml(text: string): string {
  return text.replace(/[&<>"]/g, character => `&#${character.charCodeAt(0)};`)
}
