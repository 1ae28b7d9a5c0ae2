import { readFileSync } from 'node:fs'
import t from 'tap'
import { initialStates, orderTransitions } from '../../src/domain/commands/order-states.ts'

t.test('the diagram in the docs shows exactly the transitions in the table', async t => {
  const page = readFileSync(new URL('../../../../docs/internals/order-lifecycle.md', import.meta.url), 'utf8')
  const arrows = [...page.matchAll(/^ *(\S+ --> \w+): (.+)$/gm)]
  const drawn = arrows.flatMap(([, arrow, label = '']) => label.split(', ').map(action => `${arrow}: ${action}`))

  const declared = Object.entries({ '[*]': initialStates, ...orderTransitions }).flatMap(([from, actions]) =>
    Object.entries(actions).map(([action, to]) => `${from} --> ${to}: ${toWords(action)}`),
  )

  t.strictSame(drawn.sort(), declared.sort())
})

function toWords(name: string): string {
  return name.replace(/[A-Z]/g, letter => ` ${letter.toLowerCase()}`)
}
