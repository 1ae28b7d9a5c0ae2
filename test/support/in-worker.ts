import { once } from 'node:events'
import { parentPort, Worker, workerData } from 'node:worker_threads'

type Call<Module> = <Name extends keyof Module>(
  name: Name,
  ...args: Module[Name] extends (...args: infer Args) => unknown ? Args : never
) => Promise<Module[Name] extends (...args: never) => infer Result ? Awaited<Result> : never>

/**
 * Loads a module in a worker thread, and returns a function that calls its exports. Await each call before the next.
 * tap tracks every promise in its own thread, which slows a simulation there by a third or more.
 */
export function loadInWorker<Module>(url: string): Call<Module> {
  // Without `execArgv`, the worker would inherit tap's loaders.
  const worker = new Worker(new URL(import.meta.url), { workerData: url, execArgv: [] })
  worker.unref()

  return async (name, ...args) => {
    worker.ref()
    worker.postMessage({ name, args })
    const [reply] = await once(worker, 'message').finally(() => worker.unref())
    if ('error' in reply) throw Object.assign(new Error(), reply.error)
    return reply.result
  }
}

parentPort?.on('message', async ({ name, args }: { name: string; args: unknown[] }) => {
  try {
    const module = await import(workerData)
    parentPort?.postMessage({ result: await module[name](...args) })
  } catch (error) {
    // A cloned error would lose its name.
    const { name, message, stack } = error as Error
    parentPort?.postMessage({ error: { name, message, stack } })
  }
})
