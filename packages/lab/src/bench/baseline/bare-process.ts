import { fork } from 'node:child_process'
import { once } from 'node:events'
import { laboratoryFile } from '@bazaar/cli/terminal'
import type { CleanUp } from '../../workload/clean-up.ts'
import { type MeasuredServer, measuredServer } from '../meter.ts'

/** Starts a baseline server as a child process, and waits until it reports its address: a URL or a unix socket path. */
export async function startServer(module: string, args: readonly string[], cleanUp: CleanUp): Promise<MeasuredServer> {
  const child = fork(laboratoryFile(`bench/${module}`), args, { execArgv: [] })
  const exited = once(child, 'exit')
  cleanUp.add(() => child.kill() && exited)
  const [url] = await Promise.race([once(child, 'message'), exited.then(() => [])])
  if (url === undefined) throw new Error('a server to compare with ended before it listened')

  return measuredServer(url, [child.pid as number])
}
