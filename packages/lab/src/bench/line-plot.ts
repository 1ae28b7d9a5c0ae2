import { truncateToWidth } from '@bazaar/terminal'
import { axisX, axisY, dot, gridY, lineY, plot, ruleX, ruleY } from '@observablehq/plot'
import { parseHTML } from 'linkedom'

export interface PlotSeries {
  name: string
  color: 'blue' | 'orange' | 'green'
  dashed?: boolean
  /** `low` and `high` are the bounds of a point's confidence interval. */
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

/** Each color has a variant for light and for dark backgrounds, with at least 4.5:1 contrast (WCAG 2.2, 1.4.3). */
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
const legendColumnWidth = 230
const legendRowHeight = 20
const legendTop = 79
const headerLeft = 20

/** A line with more points than this is drawn without dots. */
const maxDots = 30

/** The width of a character in px, for truncating long subtitles. Measured in DejaVu Sans, the fallback font. */
const subtitleCharWidth = 6.6
const fontFamily = 'Inter, system-ui, sans-serif'

/** Draws the plot in light colors. In a browser, it follows the reader's dark mode preference. */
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
    marks: buildMarks(spec),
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
  svg.insertAdjacentHTML('afterbegin', `${renderStyleSheet()}${renderHeader(spec)}`)
  return `${svg.outerHTML}\n`
}

function buildMarks(spec: LinePlot) {
  const axis = { fontSize: 13, labelArrow: 'none', labelAnchor: 'center', color: 'currentColor', tickSize: 4 } as const
  return [
    gridY({ strokeOpacity: 0.14, ticks: yTicks }),
    axisX({ ...axis, ticks: spec.xTicks, tickFormat: formatTick, label: spec.xLabel, labelOffset: 44 }),
    axisY({ ...axis, label: spec.yLabel, labelOffset: 60, ticks: yTicks }),
    ruleY([0], { strokeOpacity: 0.5 }),
    ...spec.series.flatMap(({ points, color, dashed }) => {
      const stroke = palette[color].light
      const fill = dashed ? palette.paper.light : stroke
      return [
        ruleX(points, { x: 'x', y1: 'low', y2: 'high', stroke, strokeWidth: 1.5, strokeOpacity: 0.6 }),
        lineY(points, { x: 'x', y: 'y', stroke, strokeWidth: 2.25, strokeDasharray: dashed ? '6 5' : undefined }),
        ...(points.length > maxDots ? [] : [dot(points, { x: 'x', y: 'y', r: 3.5, stroke, strokeWidth: 2, fill })]),
      ]
    }),
  ]
}

/** Rounds an x-axis label, so that the last one doesn't overflow the image. */
const formatTick = (value: number): string => String(Number(value < 0.1 ? value.toPrecision(2) : value.toFixed(3)))

function renderStyleSheet(): string {
  const rules = Object.values(palette).map(
    ({ light, dark }) => `[fill="${light}"]{fill:${dark}}[stroke="${light}"]{stroke:${dark}}`,
  )
  const darkRules = `svg{color:${palette.text.dark}}${rules.join('')}`

  return `<style>text{white-space:pre}@media (prefers-color-scheme:dark){${darkRules}}</style>`
}

/** Renders the background, title, and legend. Elements need end tags, because the HTML parser ignores `/>`. */
function renderHeader({ title, subtitle, series }: LinePlot): string {
  const shortSubtitle = truncateToWidth(subtitle, (width - 2 * headerLeft) / subtitleCharWidth)
  const elements = [
    renderText(headerLeft, 32, 17, title, 'font-weight="600" fill="currentColor"'),
    renderText(headerLeft, 53, 12, shortSubtitle, `fill="${palette.grey.light}"`),
    ...series.map(renderLegendEntry),
  ]

  const background = `<rect width="${width}" height="${height}" rx="8" fill="${palette.paper.light}"></rect>`
  return `${background}<g text-anchor="start">${elements.join('')}</g>`
}

function renderLegendEntry({ name, color, dashed }: PlotSeries, index: number): string {
  const x = headerLeft + (index % legendColumns) * legendColumnWidth
  const y = legendTop + Math.floor(index / legendColumns) * legendRowHeight
  const stroke = `stroke="${palette[color].light}"`
  const fill = dashed ? palette.paper.light : palette[color].light

  return (
    `<path d="M${x} ${y}h28" ${stroke} stroke-width="2.25"${dashed ? ' stroke-dasharray="6 5"' : ''}></path>` +
    `<circle cx="${x + 14}" cy="${y}" r="3.5" fill="${fill}" ${stroke} stroke-width="2"></circle>` +
    renderText(x + 36, y + 4.5, 12.5, name)
  )
}

function renderText(x: number, y: number, fontSize: number, text: string, attributes = 'fill="currentColor"'): string {
  return `<text x="${x}" y="${y}" font-size="${fontSize}" ${attributes}>${escapeXml(text)}</text>`
}

const escapeXml = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
