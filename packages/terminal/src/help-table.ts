/** Help text wraps at 80 columns, which fits any terminal. */
const maxHelpWidth = 80

/** A longer label gets a line of its own, so that it doesn't squeeze every description. */
const maxLabelWidth = 24

export type HelpRow = readonly [label: string, description: string]

/** Headings for a long option list in `--help`, each with the names of its options. */
export type OptionGroups = Readonly<Record<string, readonly string[]>>

/** The groups for the commands that take the shop's settings. */
export const shopOptionGroups: OptionGroups = {
  'Products and sales': ['products', 'column', 'encoding', 'stock', 'restock', 'currency', 'timeZone'],
  'Network and access': ['port', 'host', 'publicUrl', 'tlsCert', 'tlsKey', 'trustProxy', 'cors', 'orders', 'rateLimit'],
  'Storage and processes': ['backupTo', 'database', 'replicas', 'catalogs', 'cache', 'logs', 'logLevel'],
  Cluster: ['machines', 'machine', 'clusterKey'],
}

/** Lists the rows that aren't in a group, and then each group under its heading. The map's keys are option names. */
export function formatHelpSections(rows: ReadonlyMap<string, HelpRow>, groups: OptionGroups): string {
  const labelWidth = measureLabels([...rows.values()])
  const formatRows = (names: readonly string[]): string => {
    const selected = names.map(name => rows.get(name)).filter(row => row !== undefined)
    return formatHelpTable(selected, labelWidth)
  }

  const groupedNames = Object.values(groups).flat()
  const sections = [formatRows([...rows.keys()].filter(name => !groupedNames.includes(name)))]
  for (const [heading, names] of Object.entries(groups)) {
    if (names.some(name => rows.has(name))) sections.push(`${heading}:\n${formatRows(names)}`)
  }

  return sections.join('\n\n')
}

/** Lays out help text in two columns and word-wraps the right one. */
export function formatHelpTable(rows: readonly HelpRow[], labelWidth: number = measureLabels(rows)): string {
  const indent = ' '.repeat(labelWidth + 4)

  // Matches as many whole words as fit on one line, and keeps "(default:" together with its value.
  const linePattern = new RegExp(`\\S.{0,${maxHelpWidth - indent.length - 1}}(?<!\\(default:)(?= |$)`, 'g')
  const wrap = (text: string) => text.match(linePattern)?.join(`\n${indent}`)
  const pad = (label: string) => (label.length > labelWidth ? `${label}\n${indent}` : label.padEnd(labelWidth + 2))

  return rows.map(([label, description]) => `  ${pad(label)}${wrap(description)}`).join('\n')
}

function measureLabels(rows: readonly HelpRow[]): number {
  return Math.max(0, ...rows.map(([label]) => label.length).filter(length => length <= maxLabelWidth))
}
