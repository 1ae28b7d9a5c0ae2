import { execFile } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { FrontendClient } from '@bazaar/client'
import { startCluster } from '@bazaar/cluster'
import { getSystemTimeZone } from '@bazaar/contract'
import t from 'tap'
import { readProductFile } from '../../packages/cli/src/products/product-file.ts'

const bazaar = fileURLToPath(new URL('../../bin/bazaar', import.meta.url))
const run = promisify(execFile)

const shirts = 500

/** An export of WooCommerce: a tea in a sale, and many shirts, each in two colours. */
const moved = [
  'ID,Type,SKU,Name,Published,"In stock?",Stock,"Sale price","Regular price",Parent,"Attribute 1 name","Attribute 1 value(s)","Date sale price starts","Date sale price ends"',
  `1,simple,TEA-07,"Green tea, 100 g",1,1,40,5.5,7,,,`,
  ...Array.from({ length: shirts }, (_, at) => [
    `,variable,TS-${at},"T-Shirt ${at}",1,1,,,,,Colour,"Red, Blue"`,
    `,variation,TS-${at}/R,"T-Shirt ${at} - Red",1,1,3,,19.9,TS-${at},Colour,Red`,
    `,variation,TS-${at}/B,"T-Shirt ${at} - Blue",1,1,${at % 5},,19.9,TS-${at},Colour,Blue`,
  ]).flat(),
].join('\n')

t.test('a shop sells what the old one exported, and files change it while it sells', async t => {
  const folder = mkdtempSync(join(tmpdir(), 'bazaar-move-'))
  t.teardown(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'woo.csv'), moved)
  const { products } = await readProductFile(join(folder, 'woo.csv'))
  const cluster = await startCluster({ data: join(folder, 'data'), products, restock: 0 })
  const shop = new FrontendClient(cluster.url)
  t.teardown(async () => {
    await shop.close()
    await cluster.stop()
  })

  const bazaarIn = async (zone: string | undefined, ...words: string[]) => {
    const env = { ...process.env, ADMIN_TOKEN: '', NODE_OPTIONS: '', ...(zone !== undefined && { TZ: zone }) }
    const { stdout } = await run(bazaar, [...words, '--data', 'data'], { cwd: folder, env })
    return stdout.trimEnd().split('\n')
  }

  const command = (...words: string[]) => bazaarIn(undefined, 'products', ...words)

  t.match(await shop.order({ name: 'TS-499/R', quantity: 1 }), { number: 1, price: 19.9 })
  t.match(await shop.order({ name: 'TEA-07', quantity: 2 }), { price: 5.5 })

  // It is never the same day in these two.
  for (const zone of ['Pacific/Kiritimati', 'Pacific/Pago_Pago']) {
    t.match(
      (await bazaarIn(zone, 'sales', '--day', 'today')).join('\n'),
      /^sold on \d{4}-\d\d-\d\d: charged \d+\.\d\d\n.*Green tea, 100 g +2 /s,
      zone,
    )
    t.match(await bazaarIn(zone, 'sales'), [/^nothing was sold on \d{4}-\d\d-\d\d$/])
    t.match(await bazaarIn(zone, 'orders'), [new RegExp(`^number  time \\(${getSystemTimeZone()}\\) `)])
  }

  t.strictSame(await command('--low', '7'), [''], 'nothing sells out soon, so cron has nothing to send')
  await shop.order({ name: 'TS-4/B', quantity: 3 })
  await shop.order({ name: 'TS-1/B', quantity: 1 })
  t.match(await command('--low', '7'), {
    length: 4,
    2: /^TS-1\/B .* 0 +sold out$/,
    3: /^TS-4\/B +T-Shirt 4 - Blue +1 +5$/,
  })
  t.match(await command('--low', '28'), { length: 5, 4: /^TS-499\/R .* 2 +28$/ })

  await command('export', 'shop.csv')
  t.strictSame(await command('import', 'shop.csv', '--counted', '--replace'), ['nothing to change'])

  const exported = readFileSync(join(folder, 'shop.csv'), 'utf8')
  t.match(exported, /\r\nTEA-07,"Green tea, 100 g",5.5,38\r\n/)
  const changed = exported.replace('"Green tea, 100 g",5.5,38', 'Sencha,6,37').replace(/\r\nTS-0\/R.*/, '')
  writeFileSync(join(folder, 'shop.csv'), `${changed}MUG,Mug,"14,90 €",5\r\n`)
  t.strictSame(await command('import', 'shop.csv', '--counted', '--replace', '--yes'), [
    'new prices: "Green tea, 100 g" 5.5 → 6',
    'new titles: "Green tea, 100 g" → "Sencha"',
    'counted: "Green tea, 100 g" 38 → 37',
    'new: "Mug"',
    'off sale from now on: "T-Shirt 0 - Red"',
    'changed: 4 of 4',
  ])
  t.match((await shop.product('TEA-07')).product, { title: 'Sencha', price: 6, quantity: 37 })
  t.match((await shop.product('MUG')).product, { title: 'Mug', price: 14.9, quantity: 5 })
  t.equal((await shop.product('TS-0/R')).product, null)
  t.strictSame(await command('import', 'shop.csv', '--counted', '--replace'), ['nothing to change'])

  writeFileSync(join(folder, 'prices.csv'), 'SKU,Price,Colour\nTEA-07,6.5,green\nNEW-1,3,\n')
  t.match(await command('import', 'prices.csv', '--yes'), [
    'not used: "Colour"',
    'new prices: "Sencha" 6 → 6.5',
    'not in the shop, and not made, since the file has only their prices: "NEW-1"',
    /^still sold, though the file leaves them out: /,
    'changed: 1 of 1',
  ])
  t.match(await shop.order({ name: 'Sencha', quantity: 1 }), { name: 'TEA-07', price: 6.5 }, 'by its title')
  t.match((await shop.product('Sencha')).product, { name: 'TEA-07', quantity: 36 })

  writeFileSync(join(folder, 'lista.csv'), 'Kod;Cena\nMUG;"15,00"\n')
  await t.rejects(command('import', 'lista.csv', '--yes'), { stderr: /none of its columns .* --column "Kod=title"/ })
  t.match(await command('import', 'lista.csv', '--yes', '--column', 'Kod=SKU', '--column', 'Cena=price'), [
    'new prices: "Mug" 14.9 → 15',
  ])

  writeFileSync(join(folder, 'lista.csv'), 'Cena;Kod\n"16,00";MUG\n')
  t.match(
    await command('import', 'lista.csv', '--yes'),
    ['new prices: "Mug" 15 → 16'],
    'the shop remembers the columns',
  )

  await command('export', 'other.csv', '--for', 'shopify')
  await t.rejects(command('import', 'other.csv', '--counted'), { stderr: /was exported for another shop/ })
  t.equal((await command('import', 'other.csv', '--replace')).at(-1), 'nothing to change')
})
