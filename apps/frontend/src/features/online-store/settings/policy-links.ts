import { type StorefrontLink, slugify } from '@bazaar/contract'
import { translatePageTitles } from '@bazaar/contract/store/standard-titles'

/**
 * Returns each policy's page, relative to the shop's URL. Its URL is the same in every language, and titles that give
 * the same slug are numbered.
 */
export function getPolicyLinks(policies: readonly { title: string }[], language = 'en'): StorefrontLink[] {
  const usedSlugs = new Set<string>()

  const links = policies.map(({ title }) => {
    const base = slugify(title) || 'policy'
    let slug = base
    for (let number = 2; usedSlugs.has(slug); number++) slug = `${base}-${number}`
    usedSlugs.add(slug)

    return { title, link: `policies/${slug}` }
  })

  return translatePageTitles(links, language)
}
