import { fork } from 'node:child_process'
import { once } from 'node:events'
import { resolveLabModule } from '@bazaar/terminal'
import type { CleanupStack } from '../../workload/cleanup.ts'
import { createServerUnderTest, type ServerUnderTest } from '../load-generator.ts'

/** Starts a baseline server as a child process and waits until it reports its address: a URL or a Unix socket path. */
export async function startBaselineServer(
  module: string,
  args: readonly string[],
  cleanup: CleanupStack,
): Promise<ServerUnderTest> {
  const child = fork(resolveLabModule(`bench/${module}`), args, { execArgv: [] })
  const exited = once(child, 'exit')
  cleanup.add(() => child.kill() && exited)

  const [url] = await Promise.race([once(child, 'message'), exited.then(() => [])])
  if (url === undefined) throw new Error('a baseline server exited before it started listening')

  return createServerUnderTest(url, [child.pid as number])
}
