import { alignLeft, formatCount, formatTextTable, pluralize, type Table } from '@bazaar/terminal'
import { formatLatencyTable } from '../report.ts'
import { formatCpuContentionWarning } from '../system-info.ts'
import type { GrowthResult } from './growth.ts'
import { computeGrowthFigures } from './growth-figures.ts'

export function buildGrowthTable(result: GrowthResult): Table {
  const format = (value: number) => (value >= 1000 ? formatCount(value) : String(Number(value.toFixed(2))))
  const rows = Object.values(computeGrowthFigures(result)).map(({ what, value }) => [what, format(value)])

  return [[alignLeft(`With ${pluralize(result.stored, 'stored order')}`), 'Result'], rows]
}

export function formatGrowthSections(result: GrowthResult): string[] {
  const { stored, order, query, catchUp, disturbance } = result
  const rows = Object.entries({ order, 'order query': query }).flatMap(([name, { none, many }]) => [
    [name, '0', none],
    ['', formatCount(stored), many],
  ])
  const catchUpSeconds = (catchUp.elapsedMs / 1000).toFixed(1)

  return [
    formatLatencyTable([alignLeft('Growth, 5 connections'), 'orders stored'], rows),
    `An empty replica fetched ${pluralize(catchUp.orders, 'order')} in ${catchUpSeconds} s, including startup.`,
    formatTextTable(...buildGrowthTable(result)),
    ...formatCpuContentionWarning(disturbance),
  ]
}
