import { text } from 'node:stream/consumers'
import { createLogger } from '../../src/logger.ts'

// Once standard input ends, this logs the given number of lines, and says so on standard error.
const [lineCount, ending] = process.argv.slice(2)
const log = createLogger('order-1')
await text(process.stdin)

for (let line = 1; line <= Number(lineCount); line++) log.info(`línea ${line}`)
console.error('logged')

if (ending === 'fatal') log.fatal('something broke')
if (ending !== 'idle') process.exit(3)
