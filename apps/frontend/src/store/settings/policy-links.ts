import { type StorefrontLink, slugify } from '@bazaar/contract'

/** Returns each policy's page, relative to the shop's URL. Titles that give the same slug are numbered. */
export function getPolicyLinks(policies: readonly { title: string }[]): StorefrontLink[] {
  const usedSlugs = new Set<string>()

  return policies.map(({ title }) => {
    const base = slugify(title) || 'policy'
    let slug = base
    for (let number = 2; usedSlugs.has(slug); number++) slug = `${base}-${number}`
    usedSlugs.add(slug)

    return { title, link: `policies/${slug}` }
  })
}
