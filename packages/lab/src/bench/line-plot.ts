import { truncateToWidth } from '@bazaar/cli/terminal'
import { axisX, axisY, dot, gridY, lineY, plot, ruleX, ruleY } from '@observablehq/plot'
import { parseHTML } from 'linkedom'

export interface PlotSeries {
  name: string
  color: 'blue' | 'orange' | 'green'
  dashed?: boolean
  /** `low` and `high` are the ends of a point's confidence interval. */
  points: readonly { x: number; y: number; low?: number; high?: number }[]
}

export interface LinePlot {
  title: string
  subtitle: string
  xLabel: string
  yLabel: string
  xTicks?: readonly number[]
  series: readonly PlotSeries[]
}

/** Each color for a light and for a dark background, with a contrast of at least 4.5 to 1 (WCAG 2.2, 1.4.3). */
const palette = {
  blue: { light: '#1f62c8', dark: '#6cabff' },
  orange: { light: '#b45309', dark: '#f5a44a' },
  green: { light: '#187a45', dark: '#4fcb85' },
  grey: { light: '#5f6873', dark: '#a3adb8' },
  text: { light: '#1f2328', dark: '#e6edf3' },
  paper: { light: '#ffffff', dark: '#0d1117' },
} as const

const width = 760
const height = 450
const margins = { marginTop: 124, marginRight: 36, marginBottom: 56, marginLeft: 72 }
const yTicks = 6
const legendColumns = 3

/** A line with more points than this is drawn without dots. */
const dotsMax = 30

/** The width of a subtitle character in px, to cut long subtitles. It is measured in DejaVu Sans, the fallback font. */
const subtitleCharWidth = 6.6
const fontFamily = 'Inter, system-ui, sans-serif'

/** Draws the plot in light colors. In a browser, it turns dark if the reader prefers dark pages. */
export function renderLinePlotSvg(spec: LinePlot): string {
  const largestTick = Math.max(0, ...(spec.xTicks ?? []))
  const { document } = parseHTML('<!doctype html><html><body></body></html>')
  const svg = plot({
    document,
    className: 'bazaar-plot',
    width,
    height,
    ...margins,
    x: { inset: 12, nice: false, zero: true, domain: largestTick > 0 ? [0, largestTick] : undefined },
    y: { zero: true, nice: true },
    style: { fontFamily, fontSize: '12px' },
    marks: marksOf(spec),
  })

  const attributes = {
    xmlns: 'http://www.w3.org/2000/svg',
    color: palette.text.light,
    'font-family': fontFamily,
    'font-size': '12',
    role: 'img',
    'aria-label': spec.title,
  }

  for (const [name, value] of Object.entries(attributes)) svg.setAttribute(name, value)
  // Observable Plot's own style sheet uses CSS variables, which most SVG viewers do not support.
  svg.querySelector('style')?.remove()
  svg.insertAdjacentHTML('afterbegin', `${styleSheet()}${header(spec)}`)
  return `${svg.outerHTML}\n`
}

function marksOf(spec: LinePlot) {
  const axis = { fontSize: 13, labelArrow: 'none', labelAnchor: 'center', color: 'currentColor', tickSize: 4 } as const
  return [
    gridY({ strokeOpacity: 0.14, ticks: yTicks }),
    axisX({ ...axis, ticks: spec.xTicks, tickFormat: tickText, label: spec.xLabel, labelOffset: 44 }),
    axisY({ ...axis, label: spec.yLabel, labelOffset: 60, ticks: yTicks }),
    ruleY([0], { strokeOpacity: 0.5 }),
    ...spec.series.flatMap(({ points, color, dashed }) => {
      const stroke = palette[color].light
      const fill = dashed ? palette.paper.light : stroke
      return [
        ruleX(points, { x: 'x', y1: 'low', y2: 'high', stroke, strokeWidth: 1.5, strokeOpacity: 0.6 }),
        lineY(points, { x: 'x', y: 'y', stroke, strokeWidth: 2.25, strokeDasharray: dashed ? '6 5' : undefined }),
        ...(points.length > dotsMax ? [] : [dot(points, { x: 'x', y: 'y', r: 3.5, stroke, strokeWidth: 2, fill })]),
      ]
    }),
  ]
}

/** Rounds a label of the x axis, so that the last label does not stick out of the picture. */
const tickText = (value: number): string => String(Number(value < 0.1 ? value.toPrecision(2) : value.toFixed(3)))

function styleSheet(): string {
  const rules = Object.values(palette).map(
    ({ light, dark }) => `[fill="${light}"]{fill:${dark}}[stroke="${light}"]{stroke:${dark}}`,
  )
  const dark = `svg{color:${palette.text.dark}}${rules.join('')}`

  return `<style>text{white-space:pre}@media (prefers-color-scheme:dark){${dark}}</style>`
}

/** The SVG for background, title and legend. Elements need end tags, because they are parsed as HTML, which ignores `/>`. */
function header({ title, subtitle, series }: LinePlot): string {
  const left = 20
  const text = (x: number, y: number, size: number, words: string, look = 'fill="currentColor"') =>
    `<text x="${x}" y="${y}" font-size="${size}" ${look}>${escapeXml(words)}</text>`
  const shown = truncateToWidth(subtitle, (width - 2 * left) / subtitleCharWidth)
  const lines = [text(left, 32, 17, title, 'font-weight="600" fill="currentColor"')]
  lines.push(text(left, 53, 12, shown, `fill="${palette.grey.light}"`))

  for (const [at, { name, color, dashed }] of series.entries()) {
    const x = left + (at % legendColumns) * 230
    const y = 79 + Math.floor(at / legendColumns) * 20
    const stroke = `stroke="${palette[color].light}"`
    const fill = dashed ? palette.paper.light : palette[color].light
    lines.push(
      `<path d="M${x} ${y}h28" ${stroke} stroke-width="2.25"${dashed ? ' stroke-dasharray="6 5"' : ''}></path>`,
      `<circle cx="${x + 14}" cy="${y}" r="3.5" fill="${fill}" ${stroke} stroke-width="2"></circle>`,
      text(x + 36, y + 4.5, 12.5, name),
    )
  }

  const paper = `<rect width="${width}" height="${height}" rx="8" fill="${palette.paper.light}"></rect>`
  return `${paper}<g text-anchor="start">${lines.join('')}</g>`
}

const escapeXml = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
