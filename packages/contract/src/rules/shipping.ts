import { trackingNumberPattern } from '../api/limits.ts'

/** A parcel's tracking number. `carrier` is any name, or '' if it's unknown. */
export interface Tracking {
  readonly carrier: string
  readonly number: string
}

interface Destination {
  readonly country: string | null
  readonly postal_code: string | null
}

export interface Carrier {
  readonly name: string
  /** The carrier's tracking page, to which the number is appended. */
  readonly urlPrefix: string
  /** Other names that label services use for the carrier. */
  readonly aliases?: readonly string[]
  /** Matches only numbers that no other common carrier issues. */
  readonly pattern?: RegExp
  /** The barcodes on its labels that hold more than the tracking number, which is the first group. */
  readonly barcodes?: readonly RegExp[]
  /** Whether the page only finds a parcel together with the country and postal code that it goes to. */
  readonly needsDestination?: true
}

/** Postal services share one format (UPU S10), which ends with the country that issued the number. */
const postalPattern = (country: string) => new RegExp(`^[A-Z]{2}\\d{9}${country}$`)

/** The carriers that get a tracking link. */
export const carriers: readonly Carrier[] = [
  {
    name: 'DHL',
    urlPrefix: 'https://www.dhl.de/de/privatkunden/pakete-empfangen/verfolgen.html?piececode=',
    aliases: ['Deutsche Post DHL'],
    pattern: /^(?:0034\d{16}|JJD\d{16,24}|C[A-Z]\d{9}DE)$/,
  },
  {
    name: 'DHL Express',
    urlPrefix: 'https://www.dhl.com/global-en/home/tracking.html?submit=1&tracking-id=',
    aliases: ['DHL eCommerce'],
  },
  {
    name: 'Deutsche Post',
    urlPrefix: 'https://www.deutschepost.de/de/s/sendungsverfolgung.html?piececode=',
    pattern: postalPattern('DE'),
  },
  {
    name: 'DPD',
    urlPrefix: 'https://tracking.dpd.de/status/en_US/parcel/',
    // DPD Parcel Label Specification 2.4.1: a tag that a relabel lacks, postal code, number, service, and country.
    barcodes: [/^%[A-Z\d]{7}([A-Z\d]{4}\d{10})\d{6}$/, /^0[A-Z\d]{6}(\d{14})\d{6}$/],
  },
  { name: 'DPD UK', urlPrefix: 'https://track.dpd.co.uk/search?reference=', aliases: ['DPD Local'] },
  { name: 'GLS', urlPrefix: 'https://gls-group.eu/EU/en/parcel-tracking?match=' },
  {
    name: 'Hermes',
    urlPrefix: 'https://www.myhermes.de/empfangen/sendungsverfolgung/sendungsinformation#',
    pattern: /^H\d{19}$/,
  },
  { name: 'Evri', urlPrefix: 'https://www.evri.com/track/parcel/', aliases: ['Hermes UK'] },
  { name: 'UPS', urlPrefix: 'https://www.ups.com/track?tracknum=', pattern: /^1Z[A-Z\d]{16}$/ },
  {
    name: 'USPS',
    urlPrefix: 'https://tools.usps.com/go/TrackConfirmAction?tLabels=',
    aliases: ['United States Postal Service', 'US Postal Service'],
    pattern: /^(?:9[1-5]\d{20}(?:\d{4})?|[A-Z]{2}\d{9}US)$/,
    // These start with 420 and the ZIP code.
    barcodes: [/^420\d{5}(?:\d{4})?(9[1-5]\d{20})$/, /^420\d{5}(9[1-5]\d{24})$/],
  },
  {
    name: 'FedEx',
    urlPrefix: 'https://www.fedex.com/fedextrack/?trknbr=',
    aliases: ['Federal Express'],
    // 34 digits that end in a field of 14 for the number, or Ground's older 22. See jkeen/tracking_number_data.
    barcodes: [/^(?!420)\d{20}00(\d{12})$/, /^96\d{5}(\d{15})$/],
  },
  {
    name: 'Royal Mail',
    urlPrefix: 'https://www.royalmail.com/track-your-item#/tracking-results/',
    pattern: postalPattern('GB'),
  },
  {
    name: 'PostNL',
    urlPrefix: 'https://jouw.postnl.nl/track-and-trace/',
    pattern: /^(?:3S[A-Z]{1,4}\d{6,11}|[A-Z]{2}\d{9}NL)$/,
    needsDestination: true,
  },
  {
    name: 'Canada Post',
    urlPrefix: 'https://www.canadapost-postescanada.ca/track-reperage/en#/search?searchFor=',
    aliases: ['Postes Canada'],
    pattern: postalPattern('CA'),
  },
  {
    name: 'Australia Post',
    urlPrefix: 'https://auspost.com.au/mypost/track/details/',
    aliases: ['AusPost'],
    pattern: postalPattern('AU'),
  },
  {
    name: 'Austrian Post',
    urlPrefix: 'https://www.post.at/s/sendungsdetails?snr=',
    aliases: ['Österreichische Post', 'Post AT'],
    pattern: postalPattern('AT'),
  },
  {
    name: 'Swiss Post',
    urlPrefix: 'https://service.post.ch/ekp-web/ui/entry/search/',
    aliases: ['Schweizerische Post', 'Post CH'],
    pattern: postalPattern('CH'),
  },
  {
    name: 'La Poste',
    urlPrefix: 'https://www.laposte.fr/outils/suivre-vos-envois?code=',
    aliases: ['Colissimo'],
    pattern: postalPattern('FR'),
  },
]

/**
 * The name of the carrier that issued a number. Null unless the format is unmistakable, since a wrong link is worse.
 */
export function guessCarrier(number: string): string | null {
  const code = compactCode(number)
  return (
    carriers.find(({ pattern, barcodes = [] }) => [pattern, ...barcodes].some(layout => layout?.test(code)))?.name ??
    null
  )
}

/**
 * The carrier's page for a parcel. Null for a carrier that isn't in `carriers`. The URL may contain the postal code of
 * `destination`, so only pass that for links that go to the buyer.
 */
export function getTrackingUrl({ carrier, number }: Tracking, destination?: Destination | null): string | null {
  const known = findCarrier(carrier.trim() || (guessCarrier(number) ?? ''))
  if (known === null) return null

  const { country, postal_code: postalCode } = destination ?? {}
  const suffix = known.needsDestination && country && postalCode ? `-${country}-${postalCode.replaceAll(' ', '')}` : ''
  return known.urlPrefix + encodeURIComponent(normalizeTrackingNumber(number) + suffix)
}

/** Finds a carrier by its name, which may be followed by that of a service, as in "UPS Ground" or "dhl_paket". */
export function findCarrier(name: string): Carrier | null {
  const words = name.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? []
  const toKey = (text: string) => text.toLowerCase().replaceAll(' ', '')

  // The longest match wins, so that "DHL Express" isn't taken for "DHL".
  for (let count = words.length; count > 0; count--) {
    const key = words.slice(0, count).join('')
    const match = carriers.find(({ name, aliases = [] }) => [name, ...aliases].some(text => toKey(text) === key))
    if (match !== undefined) return match
  }

  return null
}

/** Cleans up a typed or scanned number. A scanner reads more from a label than the number that is printed on it. */
export function normalizeTrackingNumber(input: string): string {
  const code = compactCode(input)
  const barcode = carriers.flatMap(({ barcodes = [] }) => barcodes).find(layout => layout.test(code))
  return barcode?.exec(code)?.[1] ?? code
}

function compactCode(input: string): string {
  return input
    .replace(/^\s*\][A-Za-z]\d/, '')
    .replaceAll(/[\s\p{Cc}\p{Cf}()]/gu, '')
    .toUpperCase()
}

export function isValidTrackingNumber(number: string): boolean {
  return new RegExp(trackingNumberPattern).test(number)
}
