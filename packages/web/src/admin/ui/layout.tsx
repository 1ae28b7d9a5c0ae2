import type { ComponentChildren } from 'preact'
import type { Slots } from '../../shared/ui/components.tsx'
import { formatInteger } from '../state/format.ts'

/** The heading of a screen. Its `children` are the screen's actions. */
export const PageHeader = ({ title, subtitle, children }: Slots<'title' | 'subtitle' | 'children'>) => (
  <header class="top row">
    <div>
      <h1>{title}</h1>
      {subtitle && <p>{subtitle}</p>}
    </div>
    {children && <div class="row wrap">{children}</div>}
  </header>
)

type CardProps = Slots<'title' | 'action' | 'children'> & { class?: string; isList?: boolean }

/** A titled section. With `isList`, each child is a row between dividers. */
export const Card = ({ title, action, isList = false, class: className = '', children }: CardProps) => (
  <section class={`card ${isList ? 'list' : 'padded stack'} ${className}`}>
    {title && (
      <div class="row between">
        <h2>{title}</h2>
        {action}
      </div>
    )}
    {children}
  </section>
)

/** A row of a list card: a title, a hint below it, and any controls at the end. */
export const ListRow = ({ title, hint, children }: Slots<'title' | 'hint' | 'children'>) => (
  <div class="row">
    <span class="grow">
      <b>{title}</b>
      {hint && <small>{hint}</small>}
    </span>
    {children}
  </div>
)

export type BadgeTone = 'open' | 'warn' | 'todo' | 'test'

export const Badge = ({ tone, children }: { tone?: BadgeTone | undefined; children: ComponentChildren }) => (
  <span class={`badge ${tone ?? ''}`}>{children}</span>
)

type NoticeProps = Slots<'title' | 'children'> & { isAlert?: boolean; isNeutral?: boolean }

/** A problem, in amber. With `isAlert`, screen readers announce it as soon as it appears. */
export const Notice = ({ title, isAlert, isNeutral, children }: NoticeProps) => (
  <div class={isNeutral ? 'alert neutral' : 'alert'} role={isAlert ? 'alert' : undefined}>
    {title && <b>{title}</b>} {children}
  </div>
)

export type Tab = { href: string; label: string; count?: number | undefined; hasMore?: boolean; isCurrent: boolean }

export const Tabs = ({ label, tabs }: { label: string; tabs: readonly Tab[] }) => (
  <nav class="tabs" aria-label={label}>
    {tabs.map(({ href, label, count = 0, hasMore, isCurrent }) => (
      <a key={href} href={href} aria-current={isCurrent ? 'page' : undefined} ref={isCurrent ? revealTab : null}>
        {label} {count > 0 && <span>{`${formatInteger(count)}${hasMore ? '+' : ''}`}</span>}
      </a>
    ))}
  </nav>
)

/** On a phone, a link may lead to a tab that is beyond the edge of the screen. */
function revealTab(tab: HTMLElement | null): void {
  const bar = tab?.parentElement
  if (tab && bar) bar.scrollLeft += Math.max(0, tab.getBoundingClientRect().right - bar.getBoundingClientRect().right)
}

export type Figure = { label: string; value: ComponentChildren; hint?: ComponentChildren; href?: string | undefined }

/** A row of up to four key numbers. */
export const Figures = ({ figures }: { figures: readonly Figure[] }) => (
  <div class="card figures">
    {figures.map(({ label, value, hint, href }) => {
      const Cell = href === undefined ? 'div' : 'a'
      return (
        <Cell key={label} {...(href !== undefined && { href })}>
          <small>{label}</small>
          <b>{value}</b>
          {hint && <small>{hint}</small>}
        </Cell>
      )
    })}
  </div>
)

/** A row of a `.sums` list: a label and an amount. */
export const SumRow = ({ label, amount, class: className }: Slots<'label' | 'amount'> & { class?: string }) => (
  <div class={className}>
    <span>{label}</span>
    <span class="money">{amount}</span>
  </div>
)

/** What a list shows when it has no rows. Its `children` are actions. */
export const EmptyState = ({ title, text, children }: Slots<'title' | 'text' | 'children'>) => (
  <div class="empty">
    {title && <b>{title}</b>}
    {text && <p>{text}</p>}
    {children && <div class="row wrap">{children}</div>}
  </div>
)
