import { extractTableRows } from './docs/markdown.ts'

/** Every earlier release, the newest first. The table in the upgrade guide is the only list of them. */
export const releases = extractTableRows('docs/operations/older-releases.md').flatMap(([name, version, format]) => {
  const commit = /^`([\da-f]{7,})`/.exec(name)?.[1]
  return commit === undefined ? [] : [{ commit, version, logFormat: Number(format) }]
})

export const latestRelease = releases[0].commit
