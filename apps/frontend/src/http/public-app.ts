import type { Routes } from '@bazaar/contract'
import type { TypedApp } from '@bazaar/service'
import fastifyPlugin from 'fastify-plugin'

/** The public server as its routes see it. */
export type PublicApp = TypedApp<Routes>

type RoutePlugin<Deps> = (app: PublicApp, deps: Deps) => Promise<void>

/** Makes a plugin's hooks apply to the routes outside of it too. */
export const unscopedPlugin = fastifyPlugin as unknown as <Deps>(plugin: RoutePlugin<Deps>) => RoutePlugin<Deps>
