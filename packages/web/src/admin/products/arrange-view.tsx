import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { useShowMore } from '../../shared/ui/components.tsx'
import { useAction } from '../../shared/ui/hooks.ts'
import { formatInteger } from '../state/format.ts'
import { listingsBySku } from '../state/listing-state.ts'
import { products } from '../state/product-state.ts'
import { Button } from '../ui/button.tsx'
import { getErrorMessages } from '../ui/error-messages.ts'
import { SaveBar, SearchField } from '../ui/fields.tsx'
import { Notice, PageHeader } from '../ui/layout.tsx'
import { productSearchProps } from '../ui/product-search.tsx'
import { createSearchMatcher } from '../ui/search-matcher.ts'
import { Thumbnail } from '../ui/thumbnail.tsx'
import { showToast } from '../ui/toast-state.ts'
import { changeProducts } from './bulk-changes.ts'
import { groupByListing, moveInStoreOrder, sortByPosition } from './store-order.ts'

/** Changes the order of the products in the store, by dragging or with buttons. */
export function ArrangeView({ onClose }: { onClose: () => void }) {
  const [rows, setRows] = useState(() => sortByPosition(groupByListing(products.peek().values(), listingsBySku.peek())))
  const [query, setQuery] = useState('')
  const [announcement, setAnnouncement] = useState('')
  const { run, isBusy, error } = useAction()
  const draggedKey = useRef<string | null>(null)
  const focusedButton = useRef<HTMLElement | null>(null)

  // Moving an element in the document takes the focus from it.
  useLayoutEffect(() => focusedButton.current?.focus(), [rows])

  const matchesQuery = createSearchMatcher(query)
  const matches = rows.flatMap((row, index) => (matchesQuery(`${row.title} ${row.key}`) ? { row, index } : []))
  const [visibleRows, showMoreButton] = useShowMore(matches, query)
  const movedRows = rows.filter(({ position, listing }) => position !== (listing?.position ?? 0))

  const move = (key: string, to: number, button: HTMLElement | null = null) => {
    const from = rows.findIndex(row => row.key === key)
    if (to < 0 || to >= rows.length) return

    focusedButton.current = button
    setRows(moveInStoreOrder(rows, from, to))
    setAnnouncement(t('{product} moved to position {number}.', { product: rows[from]?.title ?? '', number: to + 1 }))
  }

  const save = async () => {
    const [failure] = (await changeProducts(movedRows, ({ position }) => ({ position }))).values()
    if (failure !== undefined) throw failure

    showToast(t('Store order saved.'))
    onClose()
  }

  // These events must not reach the window, which would take them for a dropped file.
  const getDragProps = (key: string, index: number) => ({
    draggable: true,
    onDragStart: (event: DragEvent) => {
      // Safari starts no drag without data.
      event.dataTransfer?.setData('application/x-product', key)
      draggedKey.current = key
    },
    onDragOver: (event: DragEvent) => {
      event.preventDefault()
      event.stopPropagation()
    },
    onDrop: (event: DragEvent) => {
      event.preventDefault()
      event.stopPropagation()
      if (draggedKey.current !== null) move(draggedKey.current, index)
      draggedKey.current = null
    },
  })

  return (
    <>
      <PageHeader
        title={t('Store order')}
        subtitle={t('Drag products or use the arrows. Sold-out products come last.')}
      >
        {movedRows.length === 0 && <Button onClick={onClose} label={t('Done')} />}
      </PageHeader>
      <div class="filters row">
        <SearchField {...productSearchProps} onValueChange={setQuery} />
      </div>
      <ol class="card list store-order">
        {visibleRows.map(({ row, index }) => (
          <li key={row.key} class="row" {...getDragProps(row.key, index)}>
            <span class="quiet money">{formatInteger(index + 1)}</span>
            <Thumbnail sku={row.key} />
            <b class="grow">{row.title}</b>
            <MoveButtons product={row.title} index={index} onMove={(to, button) => move(row.key, to, button)} />
          </li>
        ))}
      </ol>
      <p class="visually-hidden" role="status">
        {announcement}
      </p>
      {showMoreButton}
      {movedRows.length > 0 && (
        <div class="product-save">
          {error && <Notice isAlert>{getErrorMessages(error).join(' ')}</Notice>}
          <SaveBar isBusy={isBusy} onDiscard={onClose} onSave={() => run(save)} />
        </div>
      )}
    </>
  )
}

type MoveButtonsProps = { product: string; index: number; onMove: (to: number, button: HTMLElement) => void }

function MoveButtons({ product, index, onMove }: MoveButtonsProps) {
  const moves = [
    ['⤒', t('Move {name} to the top', { name: product }), 0],
    ['↑', t('Move {name} up', { name: product }), index - 1],
    ['↓', t('Move {name} down', { name: product }), index + 1],
  ] as const

  return (
    <span class="move-buttons">
      {moves.map(([arrow, label, to]) => (
        <Button key={arrow} aria-label={label} onClick={event => onMove(to, event.currentTarget)} label={arrow} />
      ))}
    </span>
  )
}
