import t from 'tap'
import { runScript } from '../support/run-script.ts'

// This file is among the last to start, so run both checks at once to use the idle cores.
t.jobs = 2

// Parallel type checkers would repeat each other's work.
t.test('the types are right', async t => runScript(t, 'typecheck', '--singleThreaded'))

t.test('the code is linted and formatted, and none of it is dead', async t => runScript(t, 'lint'))
