import type { Alert, Buyer } from '@bazaar/contract'
import { useEffect, useRef, useState } from 'preact/hooks'
import { apiGet, catchApiError, requestConcurrently } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { alerts, refreshAlerts } from '../alerts.ts'
import { Button } from '../ui/button.tsx'
import { Icon } from '../ui/icon.tsx'
import { describeAlert, getAlertKey } from './alert-wording.ts'
import { TaskRow } from './task-row.tsx'

/** How many alerts about orders are shown at first, and added by each click on "Show more". */
const orderAlertsPerPage = 10

/** The list keeps its rows for this long after the pointer has moved over it, so that a click hits its target. */
const pointerRestMs = 1500

export function NeedsAttention() {
  useEffect(() => void refreshAlerts(), [])
  const [limit, setLimit] = useState(orderAlertsPerPage)
  const [all, holdList] = useSteadyAlerts()

  // However many orders have a problem, they must not hide one that affects the whole shop.
  const hidden = new Set(all.filter(({ order }) => order !== undefined).slice(limit))
  const shown = all.filter(alert => !hidden.has(alert))
  const buyers = useBuyerNames(shown.flatMap(({ order }) => order ?? []))
  if (all.length === 0) return null

  return (
    <section aria-labelledby="needs-attention">
      <h2 id="needs-attention" class="heading">
        {t('Needs attention')}
      </h2>
      <div class="card list tasks" onPointerMove={holdList}>
        {shown.map((alert, index) => (
          <AlertRow key={getAlertKey(alert)} alert={alert} buyer={buyers.get(alert.order ?? 0)} isFirst={index === 0} />
        ))}
        {hidden.size > 0 && (
          <div>
            <Button
              variant="link"
              onClick={() => setLimit(limit + orderAlertsPerPage)}
              label={t('Show more ({count})', { count: hidden.size })}
            />
          </div>
        )}
      </div>
    </section>
  )
}

function AlertRow({ alert, buyer, isFirst }: { alert: Alert; buyer: string | undefined; isFirst: boolean }) {
  const { icon, isUrgent, title, due, text, action } = describeAlert(alert, buyer)
  const details = [text, alert.order && `#${alert.order}`].filter(Boolean).join(' · ')

  return (
    <TaskRow
      mark={<Icon name={icon} />}
      isUrgent={isUrgent}
      title={title}
      href={action?.href}
      action={action?.label}
      isPrimary={isFirst}
    >
      {due && <span class="due">{due}</span>}
      {due && details && ' · '}
      {details}
    </TaskRow>
  )
}

/** Returns the alerts, and a function that postpones changes to them for a moment. */
function useSteadyAlerts(): [readonly Alert[], () => void] {
  const [heldAlerts, setHeldAlerts] = useState<readonly Alert[] | null>(null)
  const timer = useRef<ReturnType<typeof setTimeout> | undefined>(undefined)
  const shown = heldAlerts ?? alerts.value

  const hold = () => {
    setHeldAlerts(shown)
    clearTimeout(timer.current)
    timer.current = setTimeout(() => setHeldAlerts(null), pointerRestMs)
  }

  return [shown, hold]
}

/** Alerts hold no personal data, so the names come from the orders. */
function useBuyerNames(orderNumbers: readonly number[]): ReadonlyMap<number, string | undefined> {
  const [names, setNames] = useState<ReadonlyMap<number, string | undefined>>(new Map())

  const loadName = (number: number) =>
    catchApiError(async () => {
      const { data } = await apiGet<{ data: { buyer?: Buyer } }>(`/orders/${number}`)
      setNames(known => new Map(known).set(number, data.buyer?.name ?? undefined))
    })

  useEffect(() => {
    const unknown = new Set(orderNumbers.filter(number => !names.has(number)))
    void requestConcurrently([...unknown], loadName)
  }, [orderNumbers.join()])

  return names
}
