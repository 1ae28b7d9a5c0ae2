/** Each icon is one stroked path on a 20 × 20 grid. */
const iconPaths = {
  home: 'M3 9l7-6 7 6v8h-5v-5H8v5H3z',
  orders: 'M5 3h10v14l-2.5-1.5L10 17l-2.5-1.5L5 17zM8 7h4M8 10.5h4',
  ship: 'M3 6.5 10 3l7 3.5v7L10 17l-7-3.5zM3 6.5l7 3.5 7-3.5M10 10v7',
  products: 'M3 3h6.5l7.5 7.5-6.5 6.5L3 9.5zM6.5 6.5h.01',
  register: 'M2.5 5h15v10h-15zM2.5 8.5h15M5.5 12h3',
  sales: 'M4 16v-5M10 16V4M16 16V8',
  settings: 'M3 6h7m4 0h3M3 14h3m4 0h7M10 6a2 2 0 1 0 4 0 2 2 0 1 0-4 0M6 14a2 2 0 1 0 4 0 2 2 0 1 0-4 0',
  more: 'M3 5h14M3 10h14M3 15h14',
  out: 'M8 4H4v12h12v-4M11 4h5v5M16 4l-7 7',
  search: 'M3.5 9a5.5 5.5 0 1 0 11 0 5.5 5.5 0 1 0-11 0M13 13l4 4',
  undo: 'M7 4 3 8l4 4M3 8h10a4 4 0 0 1 0 8H9',
  flag: 'M5 17V3h10l-2 3.5 2 3.5H5',
  mail: 'M3 5h14v10H3zM3 5.5l7 5.5 7-5.5',
  alert: 'M10 3l8 14H2zM10 8.5v3.5M10 14.5h.01',
  backup: 'M3 4h14v4H3zM4.5 8v8h11V8M8.5 11h3',
  check: 'M5 10.5l3.5 3.5L15 7',
  chevron: 'M8 5l5 5-5 5',
  close: 'M5 5l10 10M15 5 5 15',
  plus: 'M10 4v12M4 10h12',
  print: 'M6 7V3h8v4M6 14H3V7h14v7h-3M6 11h8v6H6z',
  down: 'M10 3v10M6 9l4 4 4-4M4 17h12',
  scan: 'M3 5v10M6.5 5v10M9 5v10M13 5v10M17 5v10',
  user: 'M7 7a3 3 0 1 0 6 0 3 3 0 1 0-6 0M4 17c1-5 11-5 12 0',
  image: 'M3 4h14v12H3zM3 13l4-4 4 4 2-2 4 4M13 7.5h.01',
  system: 'M3 4h14v5H3zM3 11h14v5H3zM6 6.5h.01M6 13.5h.01',
}

export type IconName = keyof typeof iconPaths

export const Icon = ({ name }: { name: IconName }) => (
  <svg class={name === 'chevron' ? 'icon chevron' : 'icon'} viewBox="0 0 20 20" aria-hidden="true">
    <path d={iconPaths[name]} />
  </svg>
)
