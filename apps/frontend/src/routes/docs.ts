import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Service } from '@bazaar/service'
import Type from 'typebox'
import { getRouteMetadata, routeOptions } from '../http/route-options.ts'
import { buildOpenApiDocument, type DocumentedRoute } from '../openapi/document.ts'
import { frontendDistDirectory } from './web.ts'

const open = routeOptions({ requires: 'nothing' })

/** Adds `GET /openapi.json` and its viewer `GET /docs`. They describe all routes that are added after this call. */
export function registerDocsRoutes(app: Service): void {
  const described: DocumentedRoute[] = []
  app.addHook('onRoute', route => {
    const operation = getRouteMetadata(route)
    // HEAD routes are left out of the OpenAPI document: they are only Fastify's automatic copies of the GET routes.
    if ('id' in operation && route.method !== 'HEAD') described.push({ ...route, operation })
  })

  let text: Buffer | undefined
  let viewer: Buffer | undefined
  app.get(
    '/openapi.json',
    routeOptions({
      requires: 'nothing',
      id: 'getDocument',
      summary: 'Get this description of the API',
      response: Type.Object({ openapi: Type.String() }, { additionalProperties: true }),
    }),
    (_request, reply) => {
      text ??= Buffer.from(JSON.stringify(buildOpenApiDocument(described)))
      return reply.header('content-type', 'application/json; charset=utf-8').send(text)
    },
  )

  app.get('/docs', open, (_request, reply) =>
    reply
      .headers({ 'content-type': 'text/html; charset=utf-8', 'content-security-policy': docsPolicy })
      .header('x-content-type-options', 'nosniff')
      .send(docsPage),
  )

  app.get('/docs/rapidoc.js', open, (_request, reply) => {
    const headers = { 'content-type': 'text/javascript', 'content-encoding': 'gzip', 'cache-control': 'max-age=3600' }
    viewer ??= readFileSync(join(frontendDistDirectory, 'rapidoc.js.gz'))
    return reply.headers(headers).send(viewer)
  })
}

/** The CSS for one colour scheme, light or dark. */
const rules = (paper: string, ink: string, soft: string, quiet: string, line: string, accent: string, on: string) =>
  `:root{background:${paper};color:${ink}}
nav a{color:${quiet}}nav [aria-current]{color:${ink};background:${soft}}
rapi-doc{--background:${paper};--foreground:${ink};--card:${soft};--card-foreground:${ink};
--muted-foreground:${quiet};--border:${line};--primary:${accent};--primary-text:${accent};
--primary-foreground:${on};--font-sans:inherit}`

const style = `body{margin:auto;max-width:1440px;padding:0 24px;font:15px/1.5 -apple-system,BlinkMacSystemFont,"Segoe UI Variable Text",
"Segoe UI",Roboto,"Noto Sans",Cantarell,Arial,sans-serif}
header,p{padding-left:32px}header{display:flex;align-items:center;gap:24px;height:72px}nav a{text-decoration:none;padding:6px 10px;border-radius:8px}
input{font:inherit;padding:6px 12px;border-radius:8px;border:1px solid}
${rules('#fcfcfb', '#16191a', '#f1f3f0', '#59605f', '#e5e8e4', '#0a6b4f', '#fff')}
@media(prefers-color-scheme:dark){${rules('#131516', '#eceeec', '#1d2121', '#9ea6a3', '#272c2b', '#62c8a0', '#0b1712')}}`

/**
 * The script of the docs page. It gives the viewer, RapiDoc, the shop's full URL, because a proxy may add a path prefix. It also
 * reuses the token of a user who is signed in on the shop's page, unless the browser blocks access to its storage.
 */
const script = `const shop=location.href.replace(/\\/docs([?#].*)?$/,''),[doc,who,find]=['rapi-doc','output','input'].map(tag=>document.querySelector(tag))
for(const name of ['server-url','default-api-server'])doc.setAttribute(name,shop)
let all
find.oninput=async()=>{all??=await(await fetch('openapi.json')).json()
const isSought=(path,about)=>(path+JSON.stringify({...about,responses:0})).toLowerCase().includes(find.value.trim().toLowerCase())
const paths=Object.entries(all.paths).map(([path,methods])=>[path,Object.fromEntries(Object.entries(methods).filter(([,about])=>isSought(path,about)))])
doc.loadSpec({...all,paths:Object.fromEntries(paths.filter(([,methods])=>Object.keys(methods).length>0))})}
try{const key='bazaar-token '+new URL('.',location.href).pathname,token=sessionStorage.getItem(key)??localStorage.getItem(key)
if(token!==null){const authorization='Bearer '+token
for(const [name,value] of [['name','Authorization'],['location','header'],['value',authorization]])doc.setAttribute('api-key-'+name,value)
fetch('page/shop',{headers:{authorization}}).then(answer=>answer.json()).then(({data})=>{if(data.may.length>0){who.value='You are signed in as '+(data.by??'owner')+'.';doc.setAttribute('allow-authentication','false')}})}}catch{}`

const sourceOf = (text: string): string => `'sha256-${hash('sha256', text, 'base64')}'`

/** The Content-Security-Policy of the docs page. Only the shop's own content is allowed, plus the viewer's inline styles. */
const docsPolicy = [
  "default-src 'none'",
  `script-src 'self' ${sourceOf(script)}`,
  `style-src 'self' ${sourceOf(style)}`,
  "style-src-attr 'unsafe-inline'",
  "img-src 'self' data:",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ')

const docsPage = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>API · Bazaar</title>
<link rel="icon" href="data:,">
<style>${style}</style>
<header><b>Bazaar</b><nav aria-label="Views"><a href="./">Shop</a> <a href="./#orders">Orders</a> <a href="./#products">Products</a>
  <a href="docs" aria-current="page">API</a></nav></header>
<section aria-label="How to try them">
<p>Each request has a button to try it. <b>It is sent to this shop: an order there is a real order.</b> <output>You are not signed in.</output></p>
<p><label>Search <input type="search" placeholder="orders, stock, …"></label></p>
</section>
<rapi-doc spec-url="openapi.json" color-scheme="system" radius="md" render-style="view" schema-style="table" load-fonts="false"
  auto-height="true" show-header="false" allow-server-selection="false" persist-auth="false"></rapi-doc>
<script>${script}</script>
<script type="module" src="docs/rapidoc.js"></script>
</html>
`
