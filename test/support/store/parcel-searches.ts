/** Searches that the server and the admin's instant filter must answer alike. */
import type { Buyer } from '@bazaar/contract'

function createBuyer(name: string, phone: string | null, line1: string, line2: string | null = null): Buyer {
  const address = { line1, line2, postal_code: '10115', city: 'Berlin', state: null, country: 'DE' }
  return { name, email: null, phone, address }
}

/** The buyers of orders 1 and up. Each has bought a `MUG`. */
export const parcelBuyers = [
  createBuyer('Anna Adler', '+49 30 1234567', 'Königstraße 12', 'Hinterhaus'),
  createBuyer('Ben Berg', '0171/765 43 21', 'Karl-Marx-Allee 112 a'),
  createBuyer('Cy Cole', '(503) 555-0142', '418 Van Nassau Street', 'Apt #3B'),
  createBuyer('Dan Dupont', '+33 (0)6 12 34 12 78', '12-14, rue de l’Église'),
  createBuyer('Eve East', null, '12 May Street', 'Unit 2'),
  createBuyer('Flo Falk', '0330 1234567', 'Hauptstr. 221B', 'Apt 12'),
  createBuyer('Gus Gray', '(404) 255-7000', '12 bis Elm St'),
]

/** The searches that find each list of orders. */
const searchesByResult: [numbers: number[], searches: string[]][] = [
  [[1], ['Königstraße', 'koenigstrasse 12', '12 KONIGSTR.', 'Königstraße12', 'König Straße', 'hinterhaus', 'anna']],
  [[1], ['Anna Adler, Königstraße 12, 10115 Berlin', 'adler 030 1234567', '\u202a+49 30 123\u20114567\u202c']],
  [[1], ['+49 30 1234567', '+49301234567', '0049 30 1234567', '030 1234567', '(030) 123-45-67']],
  [[1, 6], ['1234567']],
  [[1], ['+49 (0)30 1234567', '49301234567', 'Königstraße 12 030 1234567', 'Berlin 10115 +49 30 1234567']],
  [[2], ['Karl Marx Allee', 'karlmarxallee', 'Karl-Marx-Allee 112a', 'marx 112 a', 'marx 112']],
  [[2], ['01717654321', '+49 171 7654321', '0049-171-7654321', '171 765 4321', '0171 765']],
  [[3], ['418 Van Nassau St', 'apt 3b', 'nassau #3B', '+1 503 555 0142', '1-503-555-0142', '503.555.0142']],
  [[4], ["rue de l'eglise", '12-14 rue de l’Église', 'eglise 14', '06 12 34 12 78', '+33612341278']],
  [[5], ['12 May Street', 'may street', 'unit 2']],
  [[6], ['Hauptstraße', 'hauptstrasse 221b', 'Haupt Straße 221', 'Hauptstr', '0330 1234567']],
  [[7], ['Elm Street', 'elm 12bis', '1 404 255 7000', '+1 404 255 70']],
  // A number alone is an order number.
  [[2], ['2', '#2', 'mug 2']],
  [[], ['12', '418', '112a', '12-14', '#12', 'mug 12', 'anna 12', '0142', '221B', '221', '12bis']],
  // Part of a tracking number has no country code to drop.
  [[], ['94042557']],
  [[], ['Königstraße 13', 'marx 12', 'marx 11', '030 1234568', '040 1234567', '+44 30 1234567', 'berg 030 1234567']],
]

export const parcelSearches = searchesByResult.flatMap(([numbers, searches]) =>
  searches.map(search => [search, numbers] as const),
)
