import { t } from '../../../shared/i18n.ts'

/** Rewords the server's message about a key that Stripe didn't accept. Stripe's own reason stays in English. */
export function explainStripeRejection(message: string): string {
  const permissions = /^key lacks these permissions: (.*?);/.exec(message)?.[1]
  if (permissions !== undefined) {
    return t('This key is missing permissions: {permissions}. Add them in Stripe, then try again.', { permissions })
  }

  const reason = message.replace(/^key must .*?settings\. /, '').replace(/^.*?Stripe says: /, '')
  return t('Stripe didn’t accept this: {reason}', { reason })
}
