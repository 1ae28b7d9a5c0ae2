import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { Button } from './button.tsx'

/** Text with a Copy button. The button is hidden over plain HTTP, where browsers provide no clipboard API. */
export function CopyableText({ text, children }: { text: string; children?: ComponentChildren }) {
  const [copiedText, setCopiedText] = useState('')
  const copy = () => navigator.clipboard.writeText(text).then(() => setCopiedText(text))

  return (
    <div class="copyable">
      <p class="once">{text}</p>
      <div class="row wrap end">
        {navigator.clipboard !== undefined && (
          <Button onClick={copy} label={copiedText === text ? t('Copied') : t('Copy')} />
        )}
        {children}
      </div>
    </div>
  )
}
