import t from 'tap'
import { runScript } from '../support/run-script.ts'

t.test('the pages use only what the supported browsers have', async t => runScript(t, 'check:browsers'))
