/** What a packing slip says. One print job has slips in several languages, so `t` can't translate them. */
import type { Language } from '@bazaar/contract'

export interface SlipWording {
  readonly title: string
  readonly shipTo: string
  readonly pickupFor: string
  readonly noAddress: string
  readonly needsNoShipping: string
  readonly order: string
  readonly testOrder: string
  readonly thanks: string
  readonly number: (number: number) => string
  readonly quantity: (units: string) => string
  readonly page: (page: number, pageCount: number) => string
  readonly replaces: (original: number) => string
  readonly questions: (contact: string) => string
}

export const slipWordings: Record<Language, SlipWording> = {
  en: {
    title: 'Packing slip',
    shipTo: 'Ship to',
    pickupFor: 'Pickup for',
    noAddress: 'No shipping address',
    needsNoShipping: 'Needs no shipping',
    order: 'Order',
    testOrder: 'Test order',
    thanks: 'Thank you for your order!',
    number: number => `#${number}`,
    quantity: units => `Qty ${units}`,
    page: (page, pageCount) => `Page ${page} of ${pageCount}`,
    replaces: original =>
      `This is a replacement for order #${original}. Please use that number for questions or returns.`,
    questions: contact => `Questions or returns: ${contact}`,
  },
  de: {
    title: 'Lieferschein',
    shipTo: 'Lieferadresse',
    pickupFor: 'Abholung durch',
    noAddress: 'Keine Lieferadresse',
    needsNoShipping: 'Kein Versand nötig',
    order: 'Bestellung',
    testOrder: 'Testbestellung',
    thanks: 'Vielen Dank für Ihre Bestellung!',
    number: number => `#${number}`,
    quantity: units => `${units} Stk.`,
    page: (page, pageCount) => `Seite ${page} von ${pageCount}`,
    replaces: original =>
      `Dies ist eine Ersatzlieferung zur Bestellung #${original}. Bitte geben Sie bei Fragen, Rücksendungen oder einem Widerruf diese Nummer an.`,
    questions: contact => `Fragen und Rücksendungen: ${contact}`,
  },
  es: {
    title: 'Albarán',
    shipTo: 'Dirección de envío',
    pickupFor: 'Recogida a nombre de',
    noAddress: 'Sin dirección de envío',
    needsNoShipping: 'No requiere envío',
    order: 'Pedido',
    testOrder: 'Pedido de prueba',
    thanks: '¡Gracias por tu pedido!',
    number: number => `n.º ${number}`,
    quantity: units => `Cant.: ${units}`,
    page: (page, pageCount) => `Página ${page} de ${pageCount}`,
    replaces: original =>
      `Este es un envío de sustitución del pedido n.º ${original}. Usa ese número para preguntas o devoluciones.`,
    questions: contact => `Preguntas o devoluciones: ${contact}`,
  },
  fr: {
    title: 'Bon de livraison',
    shipTo: 'Adresse de livraison',
    pickupFor: 'Retrait au nom de',
    noAddress: 'Aucune adresse de livraison',
    needsNoShipping: 'Aucune expédition nécessaire',
    order: 'Commande',
    testOrder: 'Commande de test',
    thanks: 'Merci pour votre commande !',
    number: number => `n° ${number}`,
    quantity: units => `Qté : ${units}`,
    page: (page, pageCount) => `Page ${page} sur ${pageCount}`,
    replaces: original =>
      `Ceci est un envoi de remplacement pour la commande n° ${original}. Merci d’indiquer ce numéro pour toute question ou tout retour.`,
    questions: contact => `Questions ou retours : ${contact}`,
  },
}
