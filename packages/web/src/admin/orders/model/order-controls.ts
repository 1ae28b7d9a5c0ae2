import type { OrderDetails } from '@bazaar/contract'
import type { ApiRequestError } from '../../../shared/api.ts'
import { useAction } from '../../../shared/ui/hooks.ts'
import { hasPendingRequest } from '../../state/outbox.ts'
import { explainingConflicts } from './order-updates.ts'

export interface OrderControls {
  readonly isBusy: boolean
  readonly error: ApiRequestError | null
  readonly run: (action: () => Promise<unknown>) => Promise<boolean>
}

/** Runs the panel's immediate actions on the order as it's drawn. */
export function useOrderControls(order: OrderDetails): OrderControls {
  const { run, isBusy, error } = useAction()
  return {
    isBusy: isBusy || hasPendingRequest(`/orders/${order.number}`),
    error,
    run: action => run(() => explainingConflicts(order, action)),
  }
}
