import t from 'tap'
import { runScript } from '../support/run-script.ts'

// This file starts late, so run both checks at once to keep the other cores from idling.
t.jobs = 2

// Parallel type checkers would repeat each other's work.
t.test('the types are right', async t => runScript(t, 'typecheck', '--singleThreaded'))

t.test('the code is linted and formatted, and none of it is dead', async t => runScript(t, 'lint'))
