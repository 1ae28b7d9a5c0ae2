/** The CDK's context file. Our settings are saved in it too, so that `cdk deploy` and `cdk diff` use them. */
import { readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const contextFile = fileURLToPath(new URL('../cdk.context.json', import.meta.url))

export function readCdkContext(): Record<string, unknown> {
  // Trimming removes a byte order mark.
  return statSync(contextFile, { throwIfNoEntry: false }) ? JSON.parse(readFileSync(contextFile, 'utf8').trim()) : {}
}

/** Replaces the file with one that other users can't read, because it holds sign-in codes. The CDK keeps that mode. */
export function writeCdkContext(context: Record<string, unknown>): void {
  const tempFile = `${contextFile}.${process.pid}`
  try {
    writeFileSync(tempFile, `${JSON.stringify(context, null, 2)}\n`, { mode: 0o600, flush: true })
    renameSync(tempFile, contextFile)
  } finally {
    rmSync(tempFile, { force: true })
  }
}
