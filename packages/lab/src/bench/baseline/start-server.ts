import { fork } from 'node:child_process'
import { once } from 'node:events'
import { resolveLabModule } from '@bazaar/cli/terminal'
import type { CleanupStack } from '../../workload/cleanup.ts'
import { createServerUnderTest, type ServerUnderTest } from '../load-generator.ts'

/** Starts a baseline server as a child process, and waits until it reports its address: a URL or a unix socket path. */
export async function startBaselineServer(
  module: string,
  args: readonly string[],
  cleanUp: CleanupStack,
): Promise<ServerUnderTest> {
  const child = fork(resolveLabModule(`bench/${module}`), args, { execArgv: [] })
  const exited = once(child, 'exit')
  cleanUp.add(() => child.kill() && exited)
  const [url] = await Promise.race([once(child, 'message'), exited.then(() => [])])
  if (url === undefined) throw new Error('a server to compare with ended before it listened')

  return createServerUnderTest(url, [child.pid as number])
}
