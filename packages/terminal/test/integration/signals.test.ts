import { spawnSync } from 'node:child_process'
import t from 'tap'

t.test('a command started with nohup survives SIGHUP, but its child processes do not', async t => {
  const signalsUrl = JSON.stringify(new URL('../../src/signals.ts', import.meta.url).href)
  const source = `import { terminationSignals } from ${signalsUrl}; console.log(...terminationSignals, process.env.BAZAAR_NOHUP)`

  const listSignals = (nohup: string) => {
    const env = { ...process.env, BAZAAR_NOHUP: nohup }
    return spawnSync(process.execPath, ['--input-type=module', '--eval', source], { env, encoding: 'utf8' }).stdout
  }

  t.equal(listSignals('1'), 'SIGINT SIGTERM undefined\n')
  t.equal(listSignals(''), 'SIGINT SIGTERM SIGHUP undefined\n')
})

t.test('an interrupt stops the progress bar and waits for every cleanup handler', async t => {
  const [progressBarUrl, signalsUrl] = ['progress-bar', 'signals'].map(name =>
    JSON.stringify(new URL(`../../src/${name}.ts`, import.meta.url).href),
  )
  const source = `
    import { createProgressBar } from ${progressBarUrl}
    import { onInterrupt } from ${signalsUrl}
    const stream = { isTTY: true, columns: 80, write: text => process.stdout.write(text) }
    const progress = createProgressBar(stream, 'xterm')
    progress.startStage('p = 0.8', 1)
    onInterrupt(async () => progress.increment())
    for (const shop of ['first', 'second']) {
      onInterrupt(() => new Promise(resolve => setTimeout(() => resolve(console.error(shop, 'stopped')), 20)))
    }
    process.kill(process.pid, 'SIGINT')
    setInterval(() => {}, 1000)`

  const { stdout, stderr, status } = spawnSync(process.execPath, ['--input-type=module', '--eval', source], {
    encoding: 'utf8',
  })
  t.equal(status, 1)
  t.equal(stderr, 'bazaar: interrupted\nfirst stopped\nsecond stopped\n')
  t.match(stdout, /p = 0\.8 {4}0 % ─{28}$/, 'progress after the interrupt is not drawn')
})
