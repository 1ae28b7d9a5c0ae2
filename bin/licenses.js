import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'

/**
 * The licences of all packages in the bundles, which every copy must contain.
 *
 * @param files the paths of all bundled files. If one is itself a bundle, the licences of its packages are in a file beside it.
 */
export function collectLicenses(root, files) {
  const folders = files.flatMap(file => /^(.*node_modules\/(?:@[^/]+\/)?[^/]+)\//.exec(file)?.[1] ?? [])
  const texts = new Map(Array.from(new Set(folders), folder => textOf(resolve(root, folder))))
  const ofBundles = files.map(file => resolve(root, `${file}.LICENSE.txt`)).filter(file => existsSync(file))
  return [
    ...Array.from(texts, ([name, text]) => `${name}\n\n${text}\n`),
    ...ofBundles.map(file => readFileSync(file, 'utf8')),
  ]
    .sort()
    .join(`\n${'-'.repeat(80)}\n\n`)
}

function textOf(folder) {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  const named = readdirSync(folder).filter(file => /^(licen[cs]e|copying|notice)/i.test(file))
  const texts = named.map(file => readFileSync(join(folder, file), 'utf8').trim())
  return [`${name} ${version}`, texts.join('\n\n') || `Licence: ${license}`]
}
