import { registerHooks } from 'node:module'

/** The replacements by module URL, where the generated modules find them. @public */
export const mockedExports = new Map<string, object>()

/**
 * Replaces some exports of a module for everything that is imported afterwards. Unlike `t.mockImport`, this needs no
 * loader, so the test file still runs directly with Node.js.
 */
export async function mockModule(url: string, replacements: Record<string, unknown>): Promise<void> {
  const originalUrl = `${url}?original`
  await import(originalUrl)
  mockedExports.set(url, replacements)

  const source = `
    import { mockedExports } from ${JSON.stringify(import.meta.url)}
    export * from ${JSON.stringify(originalUrl)}
    export const { ${Object.keys(replacements)} } = mockedExports.get(${JSON.stringify(url)})`
  const hooks = registerHooks({
    load: (target, context, next) =>
      target === url ? { format: 'module', source, shortCircuit: true } : next(target, context),
  })
  const mocked = await import(url).finally(() => hooks.deregister())

  const isReplaced = Object.entries(replacements).every(([name, value]) => mocked[name] === value)
  if (!isReplaced) throw new Error(`${url} was imported before it was mocked`)
}
