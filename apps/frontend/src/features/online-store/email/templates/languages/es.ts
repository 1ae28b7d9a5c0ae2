import type { Wording } from './wording.ts'

export const spanishWording: Wording = {
  emails: {
    received: {
      heading: 'Hemos recibido tu pedido',
      intro: ({ number, orderDate }) =>
        `Recibimos tu pedido n.º ${number} el ${orderDate}. Tu banco aún está procesando el pago, lo que puede tardar varios días hábiles. Te escribiremos cuando llegue.`,
    },
    'payment-failed': {
      heading: 'Tu pago no se ha completado',
      intro: ({ number, orderDate }) =>
        `Tu banco no ha podido completar el pago del pedido n.º ${number} del ${orderDate}, así que lo hemos cancelado. No te hemos cobrado nada. Si aún quieres los artículos, haz un nuevo pedido.`,
    },
    confirmation: {
      heading: 'Tu pedido está confirmado',
      intro: ({ number, orderDate }) => `¡Gracias! Hemos recibido el pago de tu pedido n.º ${number} del ${orderDate}.`,
    },
    shipped: {
      heading: 'Hemos enviado tu pedido',
      intro: ({ number }) => `El pedido n.º ${number} está en camino.`,
    },
    pickup: {
      heading: 'Tu pedido está listo para recoger',
      intro: ({ number }) => `El pedido n.º ${number} está listo para recoger. Trae tu número de pedido.`,
    },
    refunded: {
      heading: 'Tu reembolso está en camino',
      intro: ({ number, refundAmount }) =>
        `Hemos reembolsado ${refundAmount} del pedido n.º ${number} a tu método de pago original. Puede tardar hasta 10 días hábiles en aparecer.`,
    },
    canceled: {
      heading: 'Hemos cancelado tu pedido',
      intro: ({ number, orderDate, isDebitPending }) =>
        `Hemos cancelado el pedido n.º ${number} del ${orderDate}.${isDebitPending ? ' Si tu banco llega a completar el pago, te lo reembolsaremos.' : ''}`,
    },
    withdrawal: {
      heading: 'Hemos recibido tu desistimiento',
      intro: ({ number, storeName, withdrawalTime, isPartlyWithdrawn }) =>
        `Has desistido ${isPartlyWithdrawn ? 'parcialmente ' : ''}del contrato del pedido n.º ${number} en ${storeName}. Recibimos tu declaración el ${withdrawalTime}.`,
    },
    message: {
      heading: 'Un mensaje sobre tu pedido',
      intro: ({ number, orderDate }) => `Te escribimos en relación con el pedido n.º ${number} del ${orderDate}.`,
    },
  },
  replacementShipped: {
    heading: 'Hemos enviado tu reemplazo',
    intro: ({ number }) =>
      `El reemplazo gratuito del pedido n.º ${number} está en camino. Usa ese número de pedido para cualquier consulta o devolución.`,
  },
  subject: (heading, number) => `${heading} (n.º ${number})`,
  greeting: name => (name === '' ? 'Hola:' : `Hola, ${name}:`),
  quantity: count => `Cant.: ${count}`,
  refundedSoFar: amount => `En total, hemos reembolsado ${amount} de este pedido.`,
  refundPending: amount => `Se está tramitando un reembolso de ${amount}.`,
  testPrefix: '[Prueba]',
  testNotice: 'Este es un pedido de prueba. No se ha cobrado nada y no se enviará nada.',
  orderCanceled: 'El pedido está cancelado.',
  withdrawnOn: time => `Desistimiento del ${time}`,
  wholeOrder: 'Todo el pedido',
  withdrawalNextSteps:
    'Nos pondremos en contacto contigo para el reembolso y la devolución de lo que ya se haya enviado.',
  withdrawalRight:
    'Si tienes derecho de desistimiento, como los consumidores de la UE durante los 14 días posteriores a la entrega, usa «Desistir del contrato aquí» más abajo o responde a este correo. No tienes que indicar ningún motivo.',
  questions: '¿Tienes preguntas? Responde a este correo.',
  taxIncluded: amount => `Incluye ${amount} de impuestos.`,
  taxAdded: 'Más los impuestos indicados al pagar.',
  adjustmentTitles: new Map([
    ['Discount', 'Descuento'],
    ['Tax', 'Impuestos'],
    ['Payment difference', 'Diferencia de pago'],
  ]),
  labels: {
    viewOrder: 'Ver el pedido',
    trackPackage: 'Seguir el envío',
    trackingNumber: 'Número de seguimiento',
    withdraw: 'Desistir del contrato aquí',
    orderSummary: 'Resumen del pedido',
    itemsShipped: 'Artículos enviados',
    returnedSoFar: 'Artículos devueltos o cancelados hasta ahora',
    total: 'Total',
    shippingTo: 'Dirección de envío',
    shippingMethod: 'Método de envío',
    pickup: 'Recogida',
    rightOfWithdrawal: 'Derecho de desistimiento',
  },
}
