import type { Alert, AlertKind } from '@bazaar/contract'
import type { Caller } from '../../auth/access-control.ts'

/** The permission that each kind needs. Every token has `read`. */
const permissionByKind: Record<AlertKind, Caller['permissions'][number]> = {
  withdrawal: 'orders',
  'refund-failed': 'orders',
  dispute: 'orders',
  'payment-mismatch': 'orders',
  'balance-low': 'orders',
  'email-failed': 'orders',
  'checkout-rejected': 'orders',
  'stripe-unreachable': 'orders',
  paused: 'read',
  'store-import-failed': 'owner',
  'proxy-misconfigured': 'owner',
  'open-ordering': 'owner',
  'clock-jumped': 'owner',
  'orders-lost': 'owner',
  'record-lost': 'owner',
  'record-unreadable': 'owner',
  'disk-low': 'owner',
  'replica-down': 'owner',
  'server-outdated': 'owner',
  'webhook-stuck': 'owner',
  'backup-failed': 'owner',
  'backup-behind': 'owner',
  'backup-conflict': 'owner',
  'backup-missing': 'owner',
}

export function canSeeAlert({ permissions }: Pick<Caller, 'permissions'>, { kind, order }: Alert): boolean {
  // Without an order, these kinds are about the Stripe or email account, which only the owner can fix.
  const isAboutAccount = order === undefined && (kind === 'email-failed' || kind === 'payment-mismatch')
  return permissions.includes(isAboutAccount ? 'owner' : permissionByKind[kind])
}
