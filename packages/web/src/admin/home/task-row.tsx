import type { Slots } from '../../shared/ui/components.tsx'
import { Icon } from '../ui/icon.tsx'

interface TaskRowProps extends Slots<'mark' | 'title' | 'children'> {
  /** Where the whole row leads. */
  href?: string | undefined
  /** The label of the row's button. On a phone, an arrow takes its place. */
  action?: string | undefined
  isPrimary?: boolean
  isUrgent?: boolean | undefined
  class?: string
}

/** A row in one of Home's lists of things to do. */
export function TaskRow({ mark, title, href, action, isPrimary, isUrgent, class: className, children }: TaskRowProps) {
  const Row = href === undefined ? 'div' : 'a'

  return (
    <Row class={`row ${className ?? ''}`} {...(href !== undefined && { href })}>
      <span class={isUrgent ? 'mark warn' : 'mark'}>{mark}</span>
      <span class="grow">
        <b>{title}</b> <small>{children}</small>
      </span>
      {action && <span class={isPrimary ? 'button primary' : 'button'}>{action}</span>}
      {href !== undefined && <Icon name="chevron" />}
    </Row>
  )
}
