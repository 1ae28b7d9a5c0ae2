import type { TokenPermission } from '@bazaar/contract'
import { tokenNamePattern } from '@bazaar/contract/limits'
import { signal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { ApiRequestError, apiGet, requestOnce } from '../../../shared/api.ts'
import { t } from '../../../shared/i18n.ts'
import { Banner, Button, TextField } from '../../../shared/ui/components.tsx'
import { QrCode } from '../../../shared/ui/qr-code.tsx'
import { closePanel } from '../../router.ts'
import { baseUrl, externalUrl } from '../../shop-state.ts'
import { Checkbox, Form, type GetFormField } from '../../ui/form.tsx'
import { DetailPanel } from '../../ui/split-view.tsx'

export interface TokenListItem {
  name: string
  may: readonly TokenPermission[]
  lastUsed: string | null
  /** True for a person, who signs in with a link. False for a program, which has a secret. */
  isPerson: boolean
}

/** A device that somebody is signed in on. `name` is null for the owner. */
type Session = { id: string; name: string | null; since: string; device?: string; isWall?: boolean }
type Sessions = { data: Session[]; invitations: { name: string | null }[] }

export const staffAccess = signal<{ tokens: readonly TokenListItem[]; sessions: Sessions } | null>(null)

export async function loadStaffAccess(): Promise<void> {
  const [{ data: tokens }, sessions] = await Promise.all([
    apiGet<{ data: TokenListItem[] }>('/tokens'),
    apiGet<Sessions>('/sessions'),
  ])
  staffAccess.value = { tokens, sessions }
}

/** Deletes a token or session. The error code `gone` is ignored, because it only means that it is already deleted. */
export async function revokeAccess(path: string, gone: string): Promise<void> {
  const answer = await requestOnce('DELETE', path)
  if (answer instanceof ApiRequestError && answer.reason !== gone) throw answer
  await loadStaffAccess()
}

/** How long the old secret of a program stays valid after a renewal, in seconds */
const changeOverSeconds = 24 * 60 * 60

/** A credential to hand out: a one-time sign-in link for a person, or a secret for a program */
type Key = { name: string | null; text: string; isLink: boolean }

/** Makes a link or a secret. The request is not repeated, because each request would make another link or secret. */
async function make(path: string, body: unknown): Promise<Key> {
  const answer = await requestOnce<{ data: { name: string | null; code?: string; token?: string } }>('POST', path, {
    body,
  })
  if (!(answer instanceof ApiRequestError)) {
    const { name, code, token } = answer.data
    void loadStaffAccess()
    return { name, text: token ?? `${externalUrl.value ?? baseUrl}shop#code=${code}`, isLink: token === undefined }
  }
  if (answer.status > 0 && answer.status < 500) throw answer

  const cure = t('we do not know whether it was made. If the name is in the list now, make a new one there')
  throw new ApiRequestError('UNREACHABLE', cure)
}

export function GrantAccessPanel({ isPerson }: { isPerson: boolean }) {
  const [key, setKey] = useState<Key | null>(null)

  const letIn = async (field: GetFormField) => {
    const may = ['orders', 'stock'].filter(right => field(right) !== '')
    const name = field('name')
    if (!tokenNamePattern.test(name)) {
      throw new ApiRequestError('INVALID', t('A name has only the letters a to z, digits, dots and dashes.'))
    }
    if (staffAccess.peek()?.tokens.some(token => token.name.toLowerCase() === name.toLowerCase())) {
      throw new ApiRequestError('INVALID', t('{name} is in the list already.', { name }))
    }

    const body = { name, may: may.length === 0 ? ['read'] : may }
    setKey(await make(isPerson ? '/invitations' : '/tokens', body))
  }

  if (key !== null) return <ShownOnce {...key} />
  return (
    <DetailPanel title={isPerson ? t('Invite somebody') : t('Connect a program')}>
      <Form onSubmit={letIn}>
        <TextField label={t('Name')} name="name" maxLength={32} required />
        <Checkbox name="orders" defaultChecked label={t('Orders: sell, pack, cancel')} />
        <Checkbox name="stock" defaultChecked={isPerson} label={t('Products: prices and counts')} />
        <p class="note">{t('Without a tick it is for reading only.')}</p>
        <Button type="submit" class="main" label={isPerson ? t('Make the link') : t('Make its secret')} />
      </Form>
    </DetailPanel>
  )
}

/** A text with a Copy button. The button is hidden on plain HTTP (except localhost), where browsers offer no clipboard. */
export function CopyableText({ text, children }: { text: string; children?: ComponentChildren }) {
  const [copied, setCopied] = useState('')
  const copy = () => navigator.clipboard.writeText(text).then(() => setCopied(text))
  return (
    <>
      <p class="once" tabIndex={text.includes('\n') ? 0 : undefined}>
        {text}
      </p>
      <div class="row">
        {navigator.clipboard !== undefined && (
          <Button class={children ? 'main' : ''} onClick={copy} label={copied === text ? t('Copied') : t('Copy')} />
        )}
        {children}
      </div>
    </>
  )
}

export const LocalOnlyBanner = () => (
  <Banner
    more={t('Only this computer reaches the shop. Start it with <code>--host 0.0.0.0</code>, and others do, too.')}
  />
)

function ShownOnce({ name, text, isLink }: Key) {
  const who = name ?? t('yourself')
  return (
    <DetailPanel title={isLink ? t('Invite {who}', { who }) : t('This is the secret of {who}.', { who })}>
      {isLink && externalUrl.value === null && <LocalOnlyBanner />}
      {isLink && externalUrl.value !== null && (
        <>
          <p>{t('Scan this with the other phone, or send the link.')}</p>
          <QrCode text={text} margin={1} label={t('QR code of the link')} />
        </>
      )}
      <CopyableText text={text}>
        <Button onClick={closePanel} label={t('I have it')} />
      </CopyableText>
      <p class="note">
        {isLink
          ? t('It works once, and for a day. Nobody needs a password.')
          : t('It is shown only now. The shop keeps no copy.')}
      </p>
    </DetailPanel>
  )
}

export function TokenPanel({ token: { name, lastUsed, isPerson } }: { token: TokenListItem }) {
  const [key, setKey] = useState<Key | null>(null)
  const [isRemoving, setRemoving] = useState(false)
  const path = `/tokens/${encodeURIComponent(name)}`

  const renew = async (field: GetFormField) => {
    const keepOldFor = field('keep') === '' ? 0 : changeOverSeconds
    setKey(await (isPerson ? make('/invitations', { name }) : make(`${path}/renew`, { keepOldFor })))
  }

  if (key !== null) return <ShownOnce {...key} />

  const refused = lastUsed === null ? '' : t('From now on, whatever it sends is refused.')
  const outcome = `${refused} ${t('What it did stays in the history.')}`
  return (
    <DetailPanel title={name}>
      <Form onSubmit={renew}>
        {isPerson ? (
          <p class="note">{t('For another device, or to come back.')}</p>
        ) : (
          <Checkbox name="keep" label={t('Keep the old secret for a day, to change over')} />
        )}
        <Button type="submit" label={isPerson ? t('New link') : t('New secret')} />
      </Form>
      <Form class="cut" onSubmit={() => revokeAccess(path, 'TOKEN_NOT_FOUND').then(closePanel)}>
        {isRemoving ? (
          <>
            <Banner head={t('Remove {name}?', { name })} more={<span class="quiet">{outcome}</span>} />
            <div class="row">
              <Button type="submit" class="main" label={t('Remove {name}', { name })} />
              <Button onClick={() => setRemoving(false)} label={t('Keep it')} />
            </div>
          </>
        ) : (
          <Button onClick={() => setRemoving(true)} label={t('Remove')} />
        )}
      </Form>
    </DetailPanel>
  )
}
