import t from 'tap'
import { runScript } from '../support/run-script.ts'

// The tests keep the other cores busy, and parallel checkers would repeat each other's work.
t.test('the types are right', async t => runScript(t, 'typecheck', '--singleThreaded'))

t.test('the code is linted and formatted, and none of it is dead', async t => runScript(t, 'lint'))
