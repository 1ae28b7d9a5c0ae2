import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Service } from '@bazaar/service'
import { repoRoot } from './exec.ts'

/** Lists the routes of a service's map that `app` doesn't serve. The compiler only checks the routes that it does. */
export function listUnservedRoutes(app: Service, mapName: 'CatalogRoutes' | 'ReplicaRoutes'): string[] {
  const source = readFileSync(join(repoRoot, 'packages/contract/src/routes/service-routes.ts'), 'utf8')
  const maps = source.match(new RegExp(`interface (${mapName}|MonitoringRoutes) .*?^}`, 'gms')) ?? []
  assert.equal(maps.length, 2, `can't find ${mapName}`)

  const routes = maps.join('').match(/(?<=^ {2}')[A-Z]+ \/[^']*/gm) ?? []
  return routes.filter(route => {
    const [method = '', url = ''] = route.split(' ')
    return !app.hasRoute({ method, url })
  })
}
