import type { Wording } from './wording.ts'

// After the greeting's comma, a German letter goes on in lowercase.
export const germanWording: Wording = {
  emails: {
    received: {
      heading: 'Ihre Bestellung ist eingegangen',
      intro: ({ number, orderDate }) =>
        `wir haben Ihre Bestellung Nr. ${number} am ${orderDate} erhalten. Ihre Bank bearbeitet die Zahlung noch; das kann einige Werktage dauern. Sobald sie eingeht, erhalten Sie eine E-Mail.`,
    },
    'payment-failed': {
      heading: 'Ihre Zahlung ist fehlgeschlagen',
      intro: ({ number, orderDate }) =>
        `Ihre Bank konnte die Zahlung für die Bestellung Nr. ${number} vom ${orderDate} nicht ausführen. Deshalb haben wir die Bestellung storniert und kein Geld eingezogen. Wenn Sie die Artikel weiterhin möchten, bestellen Sie bitte erneut.`,
    },
    confirmation: {
      heading: 'Ihre Bestellung ist bestätigt',
      intro: ({ number, orderDate }) =>
        `vielen Dank! Wir haben Ihre Zahlung für die Bestellung Nr. ${number} vom ${orderDate} erhalten.`,
    },
    shipped: {
      heading: 'Ihre Bestellung wurde versandt',
      intro: ({ number }) => `Ihre Bestellung Nr. ${number} ist auf dem Weg zu Ihnen.`,
    },
    pickup: {
      heading: 'Ihre Bestellung ist abholbereit',
      intro: ({ number }) =>
        `Ihre Bestellung Nr. ${number} liegt zur Abholung bereit. Bitte bringen Sie die Bestellnummer mit.`,
    },
    refunded: {
      heading: 'Ihre Erstattung ist unterwegs',
      intro: ({ number, refundAmount }) =>
        `wir haben Ihnen ${refundAmount} für die Bestellung Nr. ${number} auf Ihr ursprüngliches Zahlungsmittel erstattet. Die Gutschrift kann bis zu 10 Werktage dauern.`,
    },
    canceled: {
      heading: 'Ihre Bestellung wurde storniert',
      intro: ({ number, orderDate, isDebitPending }) =>
        `wir haben Ihre Bestellung Nr. ${number} vom ${orderDate} storniert.${isDebitPending ? ' Falls Ihre Bank die Zahlung noch ausführt, erstatten wir Ihnen den Betrag.' : ''}`,
    },
    withdrawal: {
      heading: 'Ihr Widerruf ist eingegangen',
      intro: ({ number, storeName, withdrawalTime, isPartlyWithdrawn }) =>
        `Sie haben den Vertrag über die Bestellung Nr. ${number} bei ${storeName} ${isPartlyWithdrawn ? 'teilweise ' : ''}widerrufen. Ihre Erklärung ist am ${withdrawalTime} bei uns eingegangen.`,
    },
    message: {
      heading: 'Eine Nachricht zu Ihrer Bestellung',
      intro: ({ number, orderDate }) => `wir schreiben Ihnen zu Ihrer Bestellung Nr. ${number} vom ${orderDate}.`,
    },
  },
  replacementShipped: {
    heading: 'Ihre Ersatzlieferung wurde versandt',
    intro: ({ number }) =>
      `die kostenlose Ersatzlieferung zu Ihrer Bestellung Nr. ${number} ist auf dem Weg zu Ihnen. Bitte geben Sie bei Fragen oder Rücksendungen diese Bestellnummer an.`,
  },
  subject: (heading, number) => `${heading} (Nr. ${number})`,
  greeting: name => (name === '' ? 'Guten Tag,' : `Guten Tag ${name},`),
  quantity: count => `Menge: ${count}`,
  refundedSoFar: amount => `Insgesamt haben wir für diese Bestellung ${amount} erstattet.`,
  refundPending: amount => `Eine Erstattung über ${amount} ist in Bearbeitung.`,
  testPrefix: '[Test]',
  testNotice: 'Dies ist eine Testbestellung. Es wurde nichts abgebucht, und es wird nichts versandt.',
  orderCanceled: 'Die Bestellung ist storniert.',
  withdrawnOn: time => `Widerrufen am ${time}`,
  wholeOrder: 'Die gesamte Bestellung',
  withdrawalNextSteps: 'Wir melden uns bei Ihnen wegen der Erstattung und der Rücksendung bereits versandter Artikel.',
  withdrawalRight:
    'Wenn Ihnen ein Widerrufsrecht zusteht (Verbrauchern in der EU für 14 Tage ab Erhalt der Ware), nutzen Sie unten „Vertrag widerrufen“ oder antworten Sie auf diese E-Mail. Einen Grund müssen Sie nicht angeben.',
  questions: 'Sie haben Fragen? Antworten Sie einfach auf diese E-Mail.',
  taxIncluded: amount => `Enthält ${amount} Steuern.`,
  taxAdded: 'Zuzüglich der beim Bezahlen angezeigten Steuer.',
  adjustmentTitles: new Map([
    ['Discount', 'Rabatt'],
    ['Tax', 'Steuer'],
    ['Payment difference', 'Zahlungsdifferenz'],
  ]),
  labels: {
    viewOrder: 'Bestellung ansehen',
    trackPackage: 'Sendung verfolgen',
    trackingNumber: 'Sendungsnummer',
    withdraw: 'Vertrag widerrufen',
    orderSummary: 'Bestellübersicht',
    itemsShipped: 'Versendete Artikel',
    returnedSoFar: 'Bisher retournierte oder stornierte Artikel',
    total: 'Gesamtbetrag',
    shippingTo: 'Lieferadresse',
    shippingMethod: 'Versandart',
    pickup: 'Abholung',
    rightOfWithdrawal: 'Widerrufsrecht',
  },
}
