import t from 'tap'
import { defineCommand, formatCommandHelp, parseArguments } from '../src/index.ts'

const command = defineCommand({
  meta: { name: 'kill', description: 'Kills a process.' },
  args: {
    name: { type: 'positional', description: 'which one' },
    data: { type: 'string', default: './data', valueHint: 'FOLDER', description: 'where the data is' },
    port: { type: 'string', valueHint: 'N', description: 'which port' },
    hold: { type: 'boolean', default: false, description: 'keep it down' },
  },
  run() {},
})

t.test('a command accepts its own arguments and rejects everything else', async t => {
  const parse = (...args: string[]) => parseArguments(command.args, args)
  t.strictSame(parse('order-1'), { name: 'order-1', data: './data', hold: false })
  t.strictSame(parse('order-1', '--data', 'x', '--hold'), { name: 'order-1', data: 'x', hold: true })
  t.strictSame(parse('--data=-x', 'order-1', '--no-hold', '--port', '5'), {
    name: 'order-1',
    data: '-x',
    hold: false,
    port: '5',
  })

  const invalidCases: [string[], RegExp][] = [
    [['order-1', '--date', 'x'], /Unknown option '--date'; did you mean --data\?/],
    [['order-1', '-d'], /Unknown option '-d'/],
    [['order-1', '--data'], /argument missing/],
    [['order-1', '--data', '-x'], /--data needs a value; if the value starts with -, use --data=VALUE/],
    [['order-1', '--data', 'a', '--data=b'], /--data can only be specified once/],
    [['order-1', '--hold=3'], /does not take an argument/],
    [['order-1', 'order-2'], /unexpected argument "order-2"/],
    [[], /NAME is required: which one/],
  ]

  for (const [args, message] of invalidCases) {
    t.throws(() => parse(...args), { name: 'CommandLineError', message }, args.join(' '))
  }
})

t.test('help lists every argument with its default and wraps at 80 columns', async t => {
  t.equal(
    formatCommandHelp(command),
    `Kills a process.

Usage: bazaar kill NAME [OPTIONS]

  NAME           which one
  --data FOLDER  where the data is (default: ./data)
  --port N       which port
  --hold         keep it down`,
  )

  const description = 'this description is long enough to wrap onto a second line'
  const args = { 'a-long-option': { type: 'string', valueHint: 'N', description, default: '1' } } as const
  t.equal(
    formatCommandHelp({ meta: { name: 'up', description: 'Starts.' }, args, run() {} }),
    `Starts.

Usage: bazaar up [OPTIONS]

  --a-long-option N  this description is long enough to wrap onto a second line
                     (default: 1)`,
  )
})

t.test('help lists grouped options under their heading, and gives a long label its own line', async t => {
  const meta = { name: 'up', description: 'Starts.', optionGroups: { Storage: ['backupTo'], Unused: ['other'] } }
  const args = {
    backupTo: { type: 'string', valueHint: 'DIR|s3://BUCKET/PREFIX', description: 'where to back up' },
    port: { type: 'string', valueHint: 'N', description: 'which port' },
  } as const
  t.equal(
    formatCommandHelp({ meta, args, run() {} }),
    `Starts.

Usage: bazaar up [OPTIONS]

  --port N  which port

Storage:
  --backup-to DIR|s3://BUCKET/PREFIX
            where to back up`,
  )
})

t.test(
  'the help shows the default that a variable sets, but never the value of an option without a default',
  async t => {
    t.intercept(process, 'env', { value: { ...process.env, SHOP_DATA: '/var/lib/shop', SHOP_PASSWORD: 'sesame' } })
    const args = {
      data: { type: 'string', valueHint: 'DIR', description: 'directory', default: './data', variable: 'SHOP_DATA' },
      password: { type: 'string', valueHint: 'TEXT', description: 'password', variable: 'SHOP_PASSWORD' },
    } as const

    const help = formatCommandHelp({ meta: { name: 'up', description: 'Starts.' }, args, run() {} })
    t.strictSame(help.split('\n').slice(-2), [
      '  --data DIR       directory (default: /var/lib/shop)',
      '  --password TEXT  password',
    ])
  },
)
