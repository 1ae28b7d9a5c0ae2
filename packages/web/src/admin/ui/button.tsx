import type { ComponentChildren, ComponentProps } from 'preact'
import { Icon, type IconName } from './icon.tsx'

interface ButtonAppearance {
  /** `primary` marks the next step, `danger` destroys something, and `link` looks like quiet, underlined text. */
  variant?: 'primary' | 'danger' | 'link' | undefined
  icon?: IconName | undefined
  class?: string | undefined
  /** The button's text. Use `children` for anything else. */
  label?: string
  children?: ComponentChildren
}

type ButtonProps = ButtonAppearance & Omit<ComponentProps<'button'>, keyof ButtonAppearance>
type ButtonLinkProps = ButtonAppearance & Pick<ComponentProps<'a'>, 'onClick' | 'aria-label' | 'download'>

/** Unlike a native button, this one submits its form only if its `type` is `submit`. */
export const Button = ({ variant, icon, class: className, label, children, ...props }: ButtonProps) => (
  <button type="button" class={getButtonClass(variant, className)} {...props}>
    {icon && <Icon name={icon} />}
    {label ?? children}
  </button>
)

/** A link that looks like a button. With `isExternal`, it opens in a new tab. */
export const ButtonLink = ({
  href,
  isExternal,
  variant,
  icon,
  class: className,
  label,
  children,
  ...props
}: ButtonLinkProps & { href: string; isExternal?: boolean }) => (
  <a
    href={href}
    class={getButtonClass(variant, className)}
    {...(isExternal && { target: '_blank', rel: 'noreferrer' })}
    {...props}
  >
    {icon && <Icon name={icon} />}
    {label ?? children}
  </a>
)

function getButtonClass(variant: ButtonAppearance['variant'], className: string | undefined): string {
  return [variant !== 'link' && 'button', variant, className].filter(Boolean).join(' ')
}
