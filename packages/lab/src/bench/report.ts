import { fileURLToPath } from 'node:url'
import {
  CommandLineError,
  formatCount,
  formatMs,
  formatTextTable,
  isSourceCheckout,
  projectRoot,
  writeOutput,
} from '@bazaar/cli/terminal'
import type { LatencySummary } from '../workload/statistics.ts'
import type { LinePlot } from './line-plot.ts'
import type { LoadStats } from './load-generator.ts'
import { formatCpuContentionWarning } from './system-info.ts'

export interface LabReport {
  text: string
  json: object
  failures: readonly string[]
  csv?: string
  plot?: LinePlot
}

type Findings = Pick<LabReport, 'json' | 'failures'> & { sections: readonly string[]; disturbance?: number | null }

export function createLabReport({ sections, json, failures, disturbance = null }: Findings): LabReport {
  const verdict = failures.length === 0 ? 'all well' : [...failures, 'FAILED'].join('\n')
  const text = [...sections, ...formatCpuContentionWarning(disturbance), verdict].join('\n\n')
  return { text, json: { ...json, passed: failures.length === 0 }, failures }
}

/** Where to write a report's files. With the name `-`, the JSON or CSV goes to stdout, and the text report is left out. */
type Files = Partial<Record<'jsonFile' | 'csvFile' | 'plotFile', string | null>>

export async function writeLabReport({ text, json, failures, csv, plot }: LabReport, files: Files): Promise<boolean> {
  const { jsonFile, csvFile, plotFile } = files
  if (jsonFile !== '-' && csvFile !== '-') console.log(text)
  if (jsonFile) writeOutput(jsonFile, `${JSON.stringify(json, null, 2)}\n`)
  if (csvFile && csv !== undefined) writeOutput(csvFile, csv)
  if (plotFile && plot !== undefined) await writePlot(plotFile, plot)

  return failures.length === 0
}

type Times = LatencySummary & Partial<LoadStats>

/** The columns of a latency table: each has a heading and a function that formats its cell. */
const figures: readonly (readonly [heading: string, cell: (times: Times) => string | null])[] = [
  ['n', ({ count }) => formatCount(count)],
  ['per second', ({ perSecond }) => (perSecond ? formatCount(perSecond) : null)],
  ['average', ({ mean }) => formatMs(mean)],
  ['± 95 %', ({ ci95 }) => formatMs(ci95)],
  ['p50', ({ p50 }) => formatMs(p50)],
  ['p99', ({ p99 }) => formatMs(p99)],
  ['max', ({ max }) => formatMs(max)],
  ['CPU', ({ cpuMs }) => (cpuMs ? formatMs(cpuMs) : null)],
  ['client’s', ({ cpuMs, clientCpuMs }) => (cpuMs ? formatMs(clientCpuMs ?? null) : null)],
]

/** A table of measured times in ms. `before` and `after` are the headings of the columns on the left and right of the times. */
export function formatLatencyTable(
  before: string[],
  rows: readonly (readonly (string | Times)[])[],
  after: string[] = [],
): string {
  const all = rows.flat().filter(cell => typeof cell !== 'string')
  const shown = figures.filter(([, cell]) => all.some(times => cell(times) !== null))
  const cells = rows.map(row =>
    row.flatMap(cell => (typeof cell === 'string' ? cell : shown.map(([, figure]) => figure(cell) ?? '–'))),
  )

  return formatTextTable([...before, ...shown.map(([heading]) => heading), ...after], cells)
}

/** The scale factor from SVG to PNG. With 2, the picture is sharp on high-density screens. */
const zoom = 2

/** The files of the font Inter (SIL Open Font License 1.1). With them, every machine draws the same picture. */
const fonts = ['400Regular/Inter_400Regular.ttf', '600SemiBold/Inter_600SemiBold.ttf']

export async function writePlot(file: string, spec: LinePlot): Promise<void> {
  writeOutput(file, (await loadPlotRenderer(file))(spec))
}

const toDraw = ['@observablehq/plot', 'linkedom']
const forPng = ['@resvg/resvg-js', '@expo-google-fonts/inter']

/** Loads the packages that draw a plot. They are optional, so the error says how to install them. */
export async function loadPlotRenderer(file: string): Promise<(spec: LinePlot) => string | Buffer> {
  const isPng = /\.png$/i.test(file)
  try {
    const { renderLinePlotSvg } = await import('./line-plot.ts')
    if (!isPng) return renderLinePlotSvg
    const toPng = await loadPngRenderer()
    return spec => toPng(renderLinePlotSvg(spec))
  } catch (cause) {
    const packages = isPng ? [...forPng, ...toDraw] : toDraw
    const install = isSourceCheckout ? `"npx pnpm install" in ${projectRoot}` : `"npm install ${packages.join(' ')}"`
    const words = `--plot needs ${packages.join(', ')}, and not all are installed: run ${install}`
    throw new CommandLineError(`${words}${isPng ? ', or name an .svg file' : ''}`, { cause })
  }
}

/** The part of `@resvg/resvg-js` that is used here. The project must compile without this optional package. */
type Renderer = new (svg: string, options: object) => { render(): { asPng(): Buffer } }

export async function loadPngRenderer(): Promise<(svg: string) => Buffer> {
  const { Resvg }: { Resvg: Renderer } = await import('@resvg/resvg-js' as string)
  const fontFiles = fonts.map(file => fileURLToPath(import.meta.resolve(`@expo-google-fonts/inter/${file}`)))
  const font = { fontFiles, loadSystemFonts: false, defaultFontFamily: 'Inter', sansSerifFamily: 'Inter' }
  return svg => new Resvg(svg, { font, fitTo: { mode: 'zoom', value: zoom } }).render().asPng()
}
