import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { repoRoot } from '../docs/markdown.ts'
import { createTempDirectory } from '../temp-directory.ts'
import { waitFor } from '../wait.ts'

/** The shop listens only on loopback, so the projector view shows an address that is reserved for documentation. */
const displayedUrl = 'http://192.0.2.20:8080'

/** Runs `bazaar up --class` in a temporary directory, and passes the link to its projector view to `use`. */
export async function withPracticeClass(use: (projectorUrl: URL) => Promise<void>): Promise<void> {
  const directory = createTempDirectory()
  const args = ['up', '--class', '--host', '127.0.0.1', '--port', '0', '--public-url', displayedUrl]
  const child = spawn(join(repoRoot, 'bin/bazaar'), args, { cwd: directory, stdio: ['ignore', 'pipe', 'inherit'] })
  const exited = once(child, 'exit')

  let output = ''
  child.stdout.setEncoding('utf8').on('data', text => {
    output += text
  })

  try {
    const link = await waitFor('the projector link', () => /(http\S+#code=\S+)\n/.exec(output)?.[1] ?? null)
    await use(new URL(link))
  } finally {
    child.kill('SIGTERM')
    await exited
  }
}
