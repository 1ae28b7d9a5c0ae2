/**
 * Makes the seller's accent color readable. Contrast is measured as in https://www.w3.org/TR/WCAG22/#contrast-minimum.
 */

export type ColorScheme = 'light' | 'dark'

type Rgb = readonly [red: number, green: number, blue: number]

/** The accent of a store that hasn't chosen one. */
export const defaultAccentColor = '#33383a'

/** The least contrast that WCAG level AA accepts for text. */
const minContrast = 4.5

/** Of the backgrounds in the store and its emails, these give the least contrast. They also cover a button's label. */
const backgrounds: Readonly<Record<ColorScheme, string>> = { light: '#e6e9e5', dark: '#323837' }

/** How much the lightness changes per attempt, on a scale from 0 to 1. */
const lightnessStep = 0.005

/**
 * Returns the closest shade of `color` (`#rrggbb`) that is readable as text in the scheme, and as a button with a white
 * (light) or near-black (dark) label. A color that already is stays as it is. Null means the default accent.
 */
export function adjustAccent(color: string | null, scheme: ColorScheme): string {
  const original = parseHex(color ?? defaultAccentColor)
  const step = scheme === 'light' ? -lightnessStep : lightnessStep

  // A gray that only just passes would make buttons look disabled.
  if (scheme === 'dark' && isDarkGray(original)) return '#eceeec'

  // This ends at black or white at the latest, and both pass.
  for (let change = 0; ; change += step) {
    const shade = formatHex(changeLightness(original, change))
    if (getContrast(shade, backgrounds[scheme]) >= minContrast) return shade
  }
}

/** Returns the contrast ratio of two `#rrggbb` colors, from 1 to 21. */
export function getContrast(first: string, second: string): number {
  const luminances = [first, second].map(color => getLuminance(parseHex(color)) + 0.05)
  return Math.max(...luminances) / Math.min(...luminances)
}

function getLuminance([red, green, blue]: Rgb): number {
  const toLinear = (value: number) => (value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4)
  return 0.2126 * toLinear(red) + 0.7152 * toLinear(green) + 0.0722 * toLinear(blue)
}

function isDarkGray(color: Rgb): boolean {
  return Math.max(...color) < 0.4 && Math.max(...color) - Math.min(...color) < 0.05
}

/** Changes a color's HSL lightness, and keeps its hue and saturation. */
function changeLightness(color: Rgb, change: number): Rgb {
  const lightness = (Math.max(...color) + Math.min(...color)) / 2
  const newLightness = Math.min(1, Math.max(0, lightness + change))

  const getChromaRange = (value: number) => 1 - Math.abs(2 * value - 1)
  const chromaScale = getChromaRange(newLightness) / (getChromaRange(lightness) || 1)
  const convert = (value: number) => newLightness + (value - lightness) * chromaScale

  return [convert(color[0]), convert(color[1]), convert(color[2])]
}

function parseHex(color: string): Rgb {
  if (!/^#[\da-f]{6}$/i.test(color)) throw new RangeError(`color must look like #b4432a, got ${JSON.stringify(color)}`)

  const readChannel = (start: number) => Number.parseInt(color.slice(start, start + 2), 16) / 255
  return [readChannel(1), readChannel(3), readChannel(5)]
}

function formatHex(color: Rgb): string {
  const channels = color.map(value => Math.round(value * 255).toString(16))
  return `#${channels.map(channel => channel.padStart(2, '0')).join('')}`
}
