import { generate } from 'lean-qr'
import { toSvgPath } from 'lean-qr/extras/svg'
import { useMemo } from 'preact/hooks'

/** `margin` is the width of the blank border, in modules (the squares that make up the code). */
export function QrCode({ text, label, margin = 0 }: { text: string; label: string; margin?: number }) {
  const code = useMemo(() => generate(text), [text])
  const side = code.size + 2 * margin
  return (
    <svg class="qr" viewBox={`${-margin} ${-margin} ${side} ${side}`} role="img" aria-label={label}>
      <path d={toSvgPath(code)} />
    </svg>
  )
}
