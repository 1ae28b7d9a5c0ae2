import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

export const repoRoot = fileURLToPath(new URL('../../..', import.meta.url))
export const readRepoFile = (path: string): string => readFileSync(join(repoRoot, path), 'utf8')

/** All documents, the README first, because its reader starts the shop that the others use. */
export const docPaths = [
  ...new Set([
    'README.md',
    ...['*.md', 'docs/*.md', 'examples/*/README.md'].flatMap(files => globSync(files, { cwd: repoRoot }).sort()),
  ]),
]

export interface DocCommand {
  document: string
  /** The command without the remark behind it. */
  line: string
  /** The commands before it in the same block. */
  precedingLines: readonly string[]
}

const fenced = /^ *```(\w*)\n(.*?)```/gms

/** How the lines begin that are commands although their block does not say `sh`. */
const program = /^(?:\.\/|(?:sudo|npm|npx|node|git|curl|docker|echo|export) )/

/** The lines of all shell blocks, and each `bazaar` command in the text that has more than its name. */
export function extractCommands(document: string): DocCommand[] {
  const text = readRepoFile(document)
  const inBlocks = Array.from(text.matchAll(fenced)).flatMap(([, language = '', block = '']) => {
    const typed = block.replaceAll('\\\n', '').split('\n')
    const lines = typed.map(line => line.trim()).filter(line => /^[^#]/.test(line))
    const isShell = /^(?:sh|bash|shell|console)$/.test(language) || (language === '' && program.test(lines[0] ?? ''))
    const commands = (isShell ? lines : []).map(line => line.split(/ +# /))

    return commands.map(([line = ''], at) => {
      return { document, line, precedingLines: commands.slice(0, at).map(([earlier = '']) => earlier) }
    })
  })

  const inText = text.replaceAll(fenced, '').matchAll(/`(?:(?:\.\/bin\/)?bazaar (\w+\s[^`]+)|(\.\/[^`\s]+\s[^`]+))`/g)
  const lines = Array.from(inText, ([, words, whole]) => (whole ?? `./bin/bazaar ${words}`).replaceAll(/\s+/g, ' '))
  return [...inBlocks, ...lines.map(line => ({ document, line, precedingLines: [] }))]
}

/** The sentences of a document, each on one line. A row of a table, an item of a list and a line of a block count as one, too. */
export function extractSentences(document: string): string[] {
  const text = readRepoFile(document).replaceAll(/(?<=[\w,`])\n *(?=[a-z\d`(])/g, ' ')
  return text.split(/\n|(?<=[.?]) (?=[A-Z`*[])/)
}

/** The cells of each row of a document's tables. */
export function extractTableRows(document: string): string[][] {
  const rows = Array.from(readRepoFile(document).matchAll(/^\|(.*)\|$/gm), ([, row = '']) =>
    row.split('|').map(cell => cell.trim()),
  )
  return rows.filter(([first = '']) => !/^:?-+:?$/.test(first))
}

export const parseNumber = (text = ''): number => Number.parseFloat(text.replaceAll(',', ''))

/** Returns a function that reads constants, exported or not, from the sources of a package. A value may be a product: `24 * 60`. */
export function createConstantReader(folder: string): (name: string) => number {
  const sources = globSync(`${folder}/src/**/*.ts`, { cwd: repoRoot }).map(readRepoFile).join('\n')
  return name => {
    const found = Array.from(
      sources.matchAll(new RegExp(`\\b${name}(?: =|:) (\\d[\\d_ *.]*),?$`, 'gm')),
      ([, value = '']) => value,
    )
    const [value] = found
    if (value === undefined || found.length > 1) {
      throw new Error(
        `${folder} has ${found.length} constants ${name}, not one: mend the table in test/repo/docs.test.ts`,
      )
    }

    return value.split('*').reduce((product, factor) => product * Number(factor.replaceAll('_', '')), 1)
  }
}
