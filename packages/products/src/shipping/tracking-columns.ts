/** Where a tracking file has its values. -1 means that it has no such column. */
export interface TrackingColumns extends Record<keyof typeof knownHeadings, number> {
  statuses: number[]
}

/** The headings of each column as `toHeadingKey` returns them. If a file has several, the first in the list wins. */
const knownHeadings = {
  // Royal Mail Click & Drop puts its own number in "Order number", and the shop's in "Channel reference".
  order: [
    'channelreference',
    'ordernumber',
    'bestellnumber',
    'orderid',
    'orderreference',
    'order',
    'bestellung',
    'auftragsnumber',
    'sendungsreferenz',
    'kundenreferenz',
    'customerreference',
    'referencenumber',
    'referenznumber',
    'reference',
    'referenz',
    'reference1',
    'referenz1',
  ],
  number: [
    'trackingnumber',
    'trackingcode',
    'trackingid',
    'sendungsnumber',
    'sendungsverfolgungsnumber',
    'sendungsid',
    'paketnumber',
    'paketscheinnumber',
    'parcelnumber',
    'tracking',
    'sendungsverfolgung',
    'barcode',
  ],
  carrier: [
    'carrier',
    'carriername',
    'shippingcarrier',
    'trackingcompany',
    'courier',
    'provider',
    'versanddienstleister',
    'versanddienst',
    'paketdienst',
    'dienstleister',
  ],
  service: ['shippingservice', 'service', 'shippingmethod', 'versandart', 'produkt'],
} as const

/** All of these are read: Pirate Ship has one status for the label, and another for the package. */
const statusHeadings = ['labelstatus', 'trackingstatus', 'sendungsstatus', 'status']

export function mapTrackingColumns(cells: readonly string[]): TrackingColumns {
  const keys = cells.map(toHeadingKey)
  const find = (headings: readonly string[]) => headings.map(key => keys.indexOf(key)).find(index => index >= 0) ?? -1

  const { order, number, carrier, service } = knownHeadings
  return {
    order: find(order),
    number: find(number),
    carrier: find(carrier),
    service: find(service),
    statuses: keys.flatMap((key, index) => (statusHeadings.includes(key) ? index : [])),
  }
}

/** Turns "Order #", "order_no" and "Bestell-Nr." into `ordernumber` and `bestellnumber`. */
function toHeadingKey(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/\(.*?\)/g, '')
    .replaceAll(/[^\p{L}\p{N}#]/gu, '')
    .replace(/(?:#|no|nr|nummer)$/, 'number')
}
