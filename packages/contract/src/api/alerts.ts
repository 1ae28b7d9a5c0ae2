import Type, { type Static } from 'typebox'
import { member, optional, Timestamp } from '../util/schema.ts'

/**
 * Every kind of alert, most urgent first. Money and legal deadlines come before the state of the servers.
 *
 * To add one:
 * 1. List its kind here. The type check then points to the places that need its wording and who may see it.
 * 2. Return it from one of the `alertSources` in a feature's `index.ts`. Those are read once, when the feature is
 *    created. A watcher that starts later, or that belongs to the core, calls `AlertCenter.addSource` instead.
 * 3. If it's about an order, give it a rank in `packages/web/src/admin/home/attention-items.ts`.
 * 4. Give it a row in docs/operations/alerts.md.
 * 5. The rule `BazaarNeedsAttention` in docs/prometheus-rules.yml fires for every kind. If another rule there covers
 *    the same problem, add the kind to the exclusion list of `BazaarNeedsAttention`, or both rules fire.
 */
export const alertKinds = [
  'withdrawal',
  'refund-failed',
  'dispute',
  'payment-mismatch',
  'balance-low',
  'orders-lost',
  'paused',
  'store-import-failed',
  'checkout-rejected',
  'stripe-unreachable',
  'proxy-misconfigured',
  'open-ordering',
  'record-lost',
  'record-unreadable',
  'disk-low',
  'replica-down',
  'server-outdated',
  'clock-jumped',
  'email-failed',
  'webhook-stuck',
  'backup-failed',
  'backup-behind',
  'backup-conflict',
  'backup-missing',
] as const

/** Something that needs the seller's attention. It goes away when its cause does, and holds no personal data. */
export const Alert = Type.Object(
  {
    kind: member(Type.Enum(alertKinds), 'The kind of problem. New values may be added.'),
    order: optional(Type.Integer(), 'The number of the affected order.'),
    since: member(Timestamp, 'When the problem began.'),
    message: Type.String({
      description: 'The problem and its fix, in English.',
      examples: ['The customer withdrew from order 1054.'],
    }),
    deadline: Type.Optional(Type.String({ description: 'The deadline for acting, in ISO 8601.' })),
    // A `partial` withdrawal has no amount.
    amount: Type.Optional(Type.Number({ description: "The money at stake, in the shop's currency." })),
    cause: Type.Optional(
      Type.String({
        description: 'Distinguishes alerts of the same kind, such as `key-rejected`. New values may be added.',
      }),
    ),
    subject: Type.Optional(
      Type.String({ description: 'What is affected, such as a replica, a webhook, or a Stripe permission.' }),
    ),
    detail: Type.Optional(
      Type.String({
        description: 'The reason that Stripe or another service gave, or the numbers of the affected orders.',
      }),
    ),
    count: Type.Optional(Type.Integer({ description: 'How many days old the last backup is.' })),
  },
  { title: 'Alert' },
)

export type Alert = Static<typeof Alert>
export type AlertKind = Alert['kind']

/** The body of `PUT /orders/:number/withdrawal`. */
export const WithdrawalChange = Type.Object(
  { isResolved: member(Type.Boolean(), 'Whether the withdrawal has been dealt with.') },
  { additionalProperties: false },
)

export type WithdrawalChange = Static<typeof WithdrawalChange>
