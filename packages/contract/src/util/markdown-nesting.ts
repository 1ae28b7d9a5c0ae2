/** How deeply lists and quotes may nest. Each list takes two levels. The parser itself drops all text from level 20. */
const maxBlockLevel = 18

/** How deeply bold and italics may nest. Pages are rendered recursively, so thousands of levels overflow the stack. */
const maxEmphasisLevel = 10

interface Token {
  tag: string
  level: number
  hidden: boolean
  children: Token[] | null
}

type BlockRule<State> = (state: State, startLine: number, endLine: number, silent: boolean) => boolean

/** The parts of a markdown-it parser that the limits use. */
interface Parser<State> {
  block: {
    ruler: {
      getRules(chain: string): BlockRule<State>[]
      before(nextName: string, name: string, rule: BlockRule<State>): void
    }
  }
  core: { ruler: { push(name: string, rule: (state: { tokens: Token[] }) => void): void } }
}

/** Makes a Markdown parser keep the words of whatever nests too deeply, without the additional formatting. */
export function limitMarkdownNesting<State extends { level: number }>({ block, core }: Parser<State>): void {
  const readParagraph = block.ruler.getRules('').at(-1) as BlockRule<State>
  block.ruler.before('blockquote', 'deep_block', (state, ...rest) => {
    return state.level >= maxBlockLevel && readParagraph(state, ...rest)
  })

  core.ruler.push('deep_emphasis', ({ tokens }) => {
    for (const token of tokens.flatMap(({ children }) => children ?? [])) {
      const isEmphasis = token.tag === 'em' || token.tag === 'strong'
      if (isEmphasis && token.level >= maxEmphasisLevel) token.hidden = true
    }
  })
}
