import t from 'tap'
import { runScript } from '../support/run-script.ts'

// This file is among the last to start, so its checks run together.
t.jobs = 2

// The tests keep the other cores busy, and parallel checkers would repeat each other's work.
t.test('the types are right', async t => runScript(t, 'typecheck', '--singleThreaded'))

t.test('the code is linted and formatted, and none of it is dead', async t => runScript(t, 'lint'))
