import { fileURLToPath } from 'node:url'
import {
  CommandLineError,
  formatCount,
  formatMs,
  formatTextTable,
  isSourceCheckout,
  projectRoot,
  writeOutput,
} from '@bazaar/terminal'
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

type ReportContent = Pick<LabReport, 'json' | 'failures'> & { sections: readonly string[]; disturbance?: number | null }

export const formatVerdict = (passed: boolean): string => (passed ? 'all checks passed' : 'FAILED')

export function createLabReport({ sections, json, failures, disturbance = null }: ReportContent): LabReport {
  const passed = failures.length === 0
  const conclusion = [...failures, formatVerdict(passed)].join('\n')
  const text = [...sections, ...formatCpuContentionWarning(disturbance), conclusion].join('\n\n')

  return { text, json: { ...json, passed }, failures }
}

/** Where to write a report. With the name `-`, the JSON or CSV goes to stdout in place of the text report. */
type OutputFiles = Partial<Record<'jsonFile' | 'csvFile' | 'plotFile', string | null>>

export async function writeLabReport(
  { text, json, failures, csv, plot }: LabReport,
  files: OutputFiles,
): Promise<boolean> {
  const { jsonFile, csvFile, plotFile } = files
  if (jsonFile !== '-' && csvFile !== '-') console.log(text)
  if (jsonFile) writeOutput(jsonFile, `${JSON.stringify(json, null, 2)}\n`)
  if (csvFile && csv !== undefined) writeOutput(csvFile, csv)
  if (plotFile && plot !== undefined) await writePlot(plotFile, plot)

  return failures.length === 0
}

type LatencyStats = LatencySummary & Partial<LoadStats>

/** The heading of each latency statistic. The verbose report and the CSV both have a column for each. */
const latencyHeadings: Record<keyof LatencySummary, string> = {
  count: 'n',
  mean: 'average',
  ci95: '± 95%',
  p50: 'p50',
  p99: 'p99',
  max: 'max',
}
export const latencyStatistics = Object.keys(latencyHeadings) as (keyof LatencySummary)[]

type LatencyColumn = readonly [heading: string, format: (stats: LatencyStats) => string | null]

/** The columns of a latency table. A column is left out if `format` returns null for every row. */
const latencyColumns: readonly LatencyColumn[] = [
  [latencyHeadings.count, ({ count }) => formatCount(count)],
  ['per second', ({ perSecond }) => (perSecond ? formatCount(perSecond) : null)],
  ...latencyStatistics
    .filter(name => name !== 'count')
    .map((name): LatencyColumn => [latencyHeadings[name], stats => formatMs(stats[name])]),
  ['CPU', ({ cpuMs }) => (cpuMs ? formatMs(cpuMs) : null)],
  ['client CPU', ({ cpuMs, clientCpuMs }) => (cpuMs ? formatMs(clientCpuMs ?? null) : null)],
]

/** Formats a table of latencies in ms. In each row, a string fills one cell, and the statistics expand to several. */
export function formatLatencyTable(
  leadingHeadings: string[],
  rows: readonly (readonly (string | LatencyStats)[])[],
  trailingHeadings: string[] = [],
): string {
  const allStats = rows.flat().filter(cell => typeof cell !== 'string')
  const columns = latencyColumns.filter(([, format]) => allStats.some(stats => format(stats) !== null))
  const expandCell = (cell: string | LatencyStats) =>
    typeof cell === 'string' ? cell : columns.map(([, format]) => format(cell) ?? '–')

  const headings = [...leadingHeadings, ...columns.map(([heading]) => heading), ...trailingHeadings]
  const expandedRows = rows.map(row => row.flatMap(expandCell))
  return formatTextTable(headings, expandedRows)
}

/** The scale factor from SVG to PNG. A factor of 2 keeps the image sharp on high-density screens. */
const pngScale = 2

/** The Inter font files (SIL Open Font License 1.1), which make the image look the same on every machine. */
const fonts = ['400Regular/Inter_400Regular.ttf', '600SemiBold/Inter_600SemiBold.ttf']

export async function writePlot(file: string, spec: LinePlot): Promise<void> {
  const render = await loadPlotRenderer(file)
  writeOutput(file, render(spec))
}

const svgPackages = ['@observablehq/plot', 'linkedom']
const pngPackages = ['@resvg/resvg-js', '@expo-google-fonts/inter']

/** Loads the packages that draw a plot. They are optional, so the error says how to install them. */
export async function loadPlotRenderer(file: string): Promise<(spec: LinePlot) => string | Buffer> {
  const isPng = /\.png$/i.test(file)
  try {
    const { renderLinePlotSvg } = await import('./line-plot.ts')
    if (!isPng) return renderLinePlotSvg
    const toPng = await loadPngRenderer()
    return spec => toPng(renderLinePlotSvg(spec))
  } catch (cause) {
    const packages = isPng ? [...pngPackages, ...svgPackages] : svgPackages
    const installCommand = isSourceCheckout
      ? `"npx pnpm install" in ${projectRoot}`
      : `"npm install ${packages.join(' ')}"`
    const message = `--plot needs ${packages.join(', ')}, and at least one is missing: run ${installCommand}`
    throw new CommandLineError(`${message}${isPng ? ', or name an .svg file' : ''}`, { cause })
  }
}

/** The part of `@resvg/resvg-js` that is used here, because the project must compile without that package. */
type Renderer = new (svg: string, options: object) => { render(): { asPng(): Buffer } }

export async function loadPngRenderer(): Promise<(svg: string) => Buffer> {
  const { Resvg }: { Resvg: Renderer } = await import('@resvg/resvg-js' as string)
  const fontFiles = fonts.map(file => fileURLToPath(import.meta.resolve(`@expo-google-fonts/inter/${file}`)))
  const font = { fontFiles, loadSystemFonts: false, defaultFontFamily: 'Inter', sansSerifFamily: 'Inter' }
  return svg => new Resvg(svg, { font, fitTo: { mode: 'zoom', value: pngScale } }).render().asPng()
}
