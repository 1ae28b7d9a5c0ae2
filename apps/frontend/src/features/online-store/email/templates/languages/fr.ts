import type { Wording } from './wording.ts'

export const frenchWording: Wording = {
  emails: {
    received: {
      heading: 'Nous avons reçu votre commande',
      intro: ({ number, orderDate }) =>
        `Nous avons reçu votre commande n° ${number} le ${orderDate}. Votre banque traite encore le paiement, ce qui peut prendre plusieurs jours ouvrés. Nous vous écrirons dès sa réception.`,
    },
    'payment-failed': {
      heading: 'Votre paiement n’a pas abouti',
      intro: ({ number, orderDate }) =>
        `Votre banque n’a pas pu effectuer le paiement de la commande n° ${number} du ${orderDate}. Nous l’avons donc annulée et n’avons rien encaissé. Si vous souhaitez toujours ces articles, veuillez passer une nouvelle commande.`,
    },
    confirmation: {
      heading: 'Votre commande est confirmée',
      intro: ({ number, orderDate }) =>
        `Merci ! Nous avons reçu votre paiement pour la commande n° ${number} du ${orderDate}.`,
    },
    shipped: {
      heading: 'Votre commande a été expédiée',
      intro: ({ number }) => `La commande n° ${number} est en route.`,
    },
    pickup: {
      heading: 'Votre commande est prête à être retirée',
      intro: ({ number }) =>
        `La commande n° ${number} est prête à être retirée. Munissez-vous de votre numéro de commande.`,
    },
    refunded: {
      heading: 'Votre remboursement est en cours',
      intro: ({ number, refundAmount }) =>
        `Nous avons remboursé ${refundAmount} pour la commande n° ${number} sur votre moyen de paiement initial. Le montant peut mettre jusqu’à 10 jours ouvrés à apparaître.`,
    },
    canceled: {
      heading: 'Votre commande a été annulée',
      intro: ({ number, orderDate, isDebitPending }) =>
        `Nous avons annulé la commande n° ${number} du ${orderDate}.${isDebitPending ? ' Si votre banque effectue tout de même le paiement, nous vous le rembourserons.' : ''}`,
    },
    withdrawal: {
      heading: 'Nous avons reçu votre rétractation',
      intro: ({ number, storeName, withdrawalTime, isPartlyWithdrawn }) =>
        `Vous avez exercé votre droit de rétractation pour ${isPartlyWithdrawn ? 'une partie de ' : ''}la commande n° ${number} chez ${storeName}. Nous avons reçu votre déclaration le ${withdrawalTime}.`,
    },
    message: {
      heading: 'Un message concernant votre commande',
      intro: ({ number, orderDate }) => `Nous vous écrivons au sujet de la commande n° ${number} du ${orderDate}.`,
    },
  },
  replacementShipped: {
    heading: 'Votre colis de remplacement a été expédié',
    intro: ({ number }) =>
      `Le colis de remplacement de la commande n° ${number} est en route, sans frais. Indiquez ce numéro de commande pour toute question ou tout retour.`,
  },
  subject: (heading, number) => `${heading} (n° ${number})`,
  greeting: name => (name === '' ? 'Bonjour,' : `Bonjour ${name},`),
  quantity: count => `Qté : ${count}`,
  refundedSoFar: amount => `Au total, nous avons remboursé ${amount} pour cette commande.`,
  refundPending: amount => `Un remboursement de ${amount} est en cours de traitement.`,
  testPrefix: '[Test]',
  testNotice: 'Ceci est une commande de test. Aucun montant n’a été débité et rien ne sera expédié.',
  orderCanceled: 'La commande est annulée.',
  withdrawnOn: time => `Rétractation du ${time}`,
  wholeOrder: 'Toute la commande',
  withdrawalNextSteps:
    'Nous vous contacterons au sujet de votre remboursement et du retour des articles déjà expédiés.',
  withdrawalRight:
    'Si vous disposez d’un droit de rétractation, comme les consommateurs de l’UE pendant 14 jours après la livraison, utilisez « Renoncer au contrat ici » ci-dessous ou répondez à cet e-mail. Vous n’avez pas à donner de motif.',
  questions: 'Des questions ? Répondez simplement à cet e-mail.',
  taxIncluded: amount => `Dont ${amount} de taxes.`,
  taxAdded: 'Hors taxes indiquées lors du paiement.',
  adjustmentTitles: new Map([
    ['Discount', 'Réduction'],
    ['Tax', 'Taxes'],
    ['Payment difference', 'Écart de paiement'],
  ]),
  labels: {
    viewOrder: 'Voir la commande',
    trackPackage: 'Suivre le colis',
    trackingNumber: 'Numéro de suivi',
    withdraw: 'Renoncer au contrat ici',
    orderSummary: 'Récapitulatif de la commande',
    itemsShipped: 'Articles expédiés',
    returnedSoFar: 'Articles retournés ou annulés à ce jour',
    total: 'Total',
    shippingTo: 'Adresse de livraison',
    shippingMethod: 'Mode de livraison',
    pickup: 'Retrait',
    rightOfWithdrawal: 'Droit de rétractation',
  },
}
