import { useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { buildHref } from '../state/router.ts'
import { signOut } from '../state/session.ts'
import { isSignedIn, shopInfo } from '../state/shop-info.ts'
import { Button, ButtonLink } from '../ui/button.tsx'
import { Dialog, DialogActions } from '../ui/dialog.tsx'
import { Field } from '../ui/fields.tsx'
import { Icon } from '../ui/icon.tsx'
import { LanguageSelect } from '../ui/language-select.tsx'
import { SumRow } from '../ui/layout.tsx'
import { showToast } from '../ui/toast-state.ts'

function getUserName(): string {
  if (!isSignedIn.value) return t('Guest')
  return shopInfo.value?.by ?? t('Owner')
}

export function AccountButton() {
  const [isOpen, setOpen] = useState(false)
  const close = () => setOpen(false)

  return (
    <>
      <button type="button" class="account" aria-haspopup="dialog" onClick={() => setOpen(true)}>
        <Icon name="user" />
        <span class="clip">{getUserName()}</span>
      </button>
      {isOpen && (
        <Dialog title={t('Account')} onClose={close}>
          <AccountSettings onLeave={close} />
          <KeyboardShortcuts />
          <DialogActions onCancel={close} />
        </Dialog>
      )}
    </>
  )
}

export function AccountSettings({ onLeave }: { onLeave?: () => void }) {
  const leave = async () => {
    if (!(await signOut())) {
      showToast(t('You’re signed out here, but the shop didn’t confirm it. The owner can end the session under Staff.'))
    }
    onLeave?.()
  }

  return (
    <>
      <div class="row">
        <p class="grow">
          {isSignedIn.value ? t('Signed in as <b>{name}</b>', { name: getUserName() }) : t('You aren’t signed in.')}
        </p>
        {isSignedIn.value ? (
          <Button onClick={leave} label={t('Sign out')} />
        ) : (
          <ButtonLink href={buildHref('home')} onClick={() => onLeave?.()} label={t('Sign in')} />
        )}
      </div>
      <Field label={t('Language')}>
        <LanguageSelect />
      </Field>
      <p>
        <a class="link" href="docs">
          {t('API reference')}
        </a>
      </p>
    </>
  )
}

const KeyboardShortcuts = () => (
  <div class="sums">
    <h3>{t('Keyboard shortcuts')}</h3>
    <SumRow label={t('Search')} amount={<kbd>/</kbd>} />
    <SumRow
      label={t('Previous or next row')}
      amount={
        <>
          <kbd>↑</kbd> <kbd>↓</kbd>
        </>
      }
    />
    <SumRow label={t('Open the row')} amount={<kbd>Enter</kbd>} />
    <SumRow label={t('Close the panel')} amount={<kbd>Esc</kbd>} />
  </div>
)
