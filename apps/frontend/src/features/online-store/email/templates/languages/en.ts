import type { Wording } from './wording.ts'

export const englishWording: Wording = {
  emails: {
    received: {
      heading: 'We received your order',
      intro: ({ number, orderDate }) =>
        `We received order #${number} on ${orderDate}. Your bank is still processing the payment, which can take several business days. We’ll email you when it arrives.`,
    },
    'payment-failed': {
      heading: 'Your payment didn’t go through',
      intro: ({ number, orderDate }) =>
        `Your bank couldn’t complete the payment for order #${number}, placed on ${orderDate}, so we canceled the order. We haven’t collected any money. If you still want the items, please place a new order.`,
    },
    confirmation: {
      heading: 'Your order is confirmed',
      intro: ({ number, orderDate }) =>
        `Thank you! We received your payment for order #${number}, placed on ${orderDate}.`,
    },
    shipped: {
      heading: 'Your order has shipped',
      intro: ({ number }) => `Order #${number} is on its way.`,
    },
    pickup: {
      heading: 'Your order is ready for pickup',
      intro: ({ number }) => `Order #${number} is ready for pickup. Please bring your order number.`,
    },
    refunded: {
      heading: 'Your refund is on its way',
      intro: ({ number, refundAmount }) =>
        `We refunded ${refundAmount} for order #${number} to your original payment method. It can take up to 10 business days to appear.`,
    },
    canceled: {
      heading: 'Your order was canceled',
      intro: ({ number, orderDate, isDebitPending }) =>
        `We canceled order #${number}, placed on ${orderDate}.${isDebitPending ? ' If your bank still completes the payment, we’ll refund it.' : ''}`,
    },
    withdrawal: {
      heading: 'We received your withdrawal',
      intro: ({ number, storeName, withdrawalTime, isPartlyWithdrawn }) =>
        `You have withdrawn from the contract for ${isPartlyWithdrawn ? 'part of ' : ''}order #${number} at ${storeName}. We received your withdrawal on ${withdrawalTime}.`,
    },
    message: {
      heading: 'A message about your order',
      intro: ({ number, orderDate }) => `We’re writing to you about order #${number}, placed on ${orderDate}.`,
    },
  },
  replacementShipped: {
    heading: 'Your replacement has shipped',
    intro: ({ number }) =>
      `The replacement for order #${number} is on its way, at no charge. Please use that order number for any questions or returns.`,
  },
  subject: (heading, number) => `${heading} (#${number})`,
  greeting: name => (name === '' ? 'Hello,' : `Hi ${name},`),
  quantity: count => `Qty ${count}`,
  refundedSoFar: amount => `In total, we’ve refunded ${amount} for this order.`,
  refundPending: amount => `A refund of ${amount} is being processed.`,
  testPrefix: '[Test]',
  testNotice: 'This is a test order. No money was charged, and nothing will be shipped.',
  orderCanceled: 'The order is canceled.',
  withdrawnOn: time => `Withdrawn on ${time}`,
  wholeOrder: 'The whole order',
  withdrawalNextSteps: 'We’ll be in touch about your refund, and about returning anything that has already shipped.',
  withdrawalRight:
    'If you have a right of withdrawal, as consumers in the EU do for 14 days after delivery, use “Withdraw from contract” below or reply to this email. You don’t need to give a reason.',
  questions: 'Questions? Just reply to this email.',
  taxIncluded: amount => `Includes ${amount} tax.`,
  taxAdded: 'Plus the tax that was shown at checkout.',
  adjustmentTitles: new Map(),
  labels: {
    viewOrder: 'View order',
    trackPackage: 'Track package',
    trackingNumber: 'Tracking number',
    withdraw: 'Withdraw from contract',
    orderSummary: 'Order summary',
    itemsShipped: 'Items shipped',
    returnedSoFar: 'Items returned or removed so far',
    total: 'Total',
    shippingTo: 'Shipping to',
    shippingMethod: 'Shipping method',
    pickup: 'Pickup',
    rightOfWithdrawal: 'Right of withdrawal',
  },
}
