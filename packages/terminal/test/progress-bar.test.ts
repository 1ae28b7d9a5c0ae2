import t from 'tap'
import { createProgressBar, createTerminalProgressBar, formatProgressLine } from '../src/index.ts'

t.test('a progress bar redraws at most ten times a second and always at the end', async t => {
  let now = 0
  const frames: string[] = []
  let columns = 80
  const progress = createTerminalProgressBar(
    text => frames.push(text),
    () => columns,
    () => now,
  )
  progress.startStage('p = 0.8', 100)

  for (let step = 0; step < 100; step += 1) {
    now += 5
    progress.increment()
  }

  t.equal(frames.length, 6, 'once at the start, four times in half a second, and once at the end')
  t.match(frames.at(-1), /p = 0\.8 {2}100 % ━{28}$/)
  progress.startTimedStage('p = 0.4', 2)
  now += 1000
  progress.increment()
  t.match(frames.at(-1), /p = 0\.4 {3}50 % ━{14}─{14}$/, 'half of the time')

  columns = 20
  now += 1000
  progress.increment()
  t.equal(frames.at(-1), `\r\x1b[2Kp = 0.4  100 % ${'━'.repeat(4)}`, 'never more than one line')

  progress.startStage('p = 0.6', 4)
  t.match(frames.at(-1), /p = 0\.6 {4}0 %/, 'the next stage starts at zero')
  now += 1000
  progress.increment()
  t.match(frames.at(-1), /p = 0\.6 {3}25 %/, 'and counts steps, not time')
})

t.test('a progress line shows the share that is done, or a count if the total is unknown', async t => {
  t.equal(formatProgressLine('x', 999, 1000), `x   99 % ${'━'.repeat(28)}`, 'never rounds up to 100%')
  t.equal(formatProgressLine('x', 3, 2), formatProgressLine('x', 0, 0), 'never exceeds 100%')
  t.equal(formatProgressLine('wait', 0, null), 'wait')
  t.equal(formatProgressLine('wait', 1234, null), 'wait  1,234')
  t.match(formatProgressLine('x', 50, 100), / 50 % ━{14}─{14}$/)
})

t.test('draws a progress bar only on a terminal that can erase it', async t => {
  const render = (isTTY: boolean, terminal: string | undefined) => {
    let text = ''

    const write = (chunk: string) => {
      text += chunk
    }

    const progress = createProgressBar({ isTTY, columns: 80, write } as unknown as NodeJS.WriteStream, terminal)
    progress.startStage('p = 0.8', 100)
    progress.clear()
    return text
  }

  t.match(render(true, 'xterm'), /p = 0\.8/)
  t.match(render(true, undefined), /p = 0\.8/)
  t.equal(render(true, 'dumb'), '')
  t.equal(render(false, 'xterm'), '')
})
