import type { ProductContent, ProductPageVariant, ProductTile, StockLevel, StockPoll } from '@bazaar/contract'
import { createContext } from 'preact'
import { useContext, useEffect, useState } from 'preact/hooks'
import type { watchStock as WatchStock } from './live-data.ts'
import { isUpcoming, ownListingUnits, ownReservedUnits } from './store-info.ts'

/** The browser provides this. Polling needs the browser's globals, so it's kept out of the server bundle. */
export const StockWatcher = createContext<typeof WatchStock>(() => () => {})

/** The least wait before an outdated page reloads. It spreads out a crowd, and lets a lagging server catch up. */
const reloadDelayMs = 2000

/** Returns the tiles with current prices, stock and launch times. They keep their places, so nothing moves. */
export function useLiveTiles(tiles: readonly ProductTile[]): readonly ProductTile[] {
  const watchStock = useContext(StockWatcher)
  const [stock, setStock] = useState<StockPoll['listings'] | null>(null)

  useEffect(() => {
    const query = new URLSearchParams(tiles.map(({ id }) => ['listing', id]))
    return watchStock(query, ({ listings }) => setStock(listings))
  }, [tiles])

  return tiles.map((tile, index) => {
    const current = stock === null ? tile : updateTile(tile, stock[index] ?? null)
    return addOwnUnits(current, ownListingUnits.value.get(tile.link))
  })
}

function updateTile(tile: ProductTile, polled: StockPoll['listings'][number]): ProductTile {
  const current = { ...tile, ...(polled ?? { available: 0, inCarts: 0 }) }
  return isUpcoming(current.opens) ? current : { ...current, opens: null }
}

/** Returns a product's variants with current prices and stock. Reloads the page if its `revision` changes. */
export function useLiveVariants({ id, revision, variants }: ProductContent): readonly ProductPageVariant[] {
  const watchStock = useContext(StockWatcher)
  const [stock, setStock] = useState<StockPoll['products'] | null>(null)

  useEffect(() => {
    return watchStock(new URLSearchParams({ variants: id }), poll => {
      if (poll.variants?.revision === revision) setStock(poll.variants.stock)
      else setTimeout(() => location.reload(), reloadDelayMs * (1 + Math.random()))
    })
  }, [id])

  return variants.map((variant, index) => {
    const [available, inCarts, price] = stock?.[index] ?? [0, 0, variant.price]
    const current = stock === null ? variant : { ...variant, available, inCarts, price }
    return addOwnUnits(current, ownReservedUnits.value.get(variant.name))
  })
}

/** What the visitor has reserved is available to them, because their next checkout takes it over. */
function addOwnUnits<Stock extends StockLevel>(stock: Stock, reserved = 0): Stock {
  const own = Math.min(reserved, stock.inCarts)
  return { ...stock, available: stock.available + own, inCarts: stock.inCarts - own }
}
