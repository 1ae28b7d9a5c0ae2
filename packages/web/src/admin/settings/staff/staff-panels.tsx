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
  /** True for a staff member, who signs in with a link. False for an integration, which uses a secret. */
  isPerson: boolean
}

/**
 * A device that someone is signed in on. The API fixes the member names: `name` is null for the owner, `since` is the
 * sign-in time, and `isWall` marks the projector view.
 */
type Session = { id: string; name: string | null; since: string; device?: string; isWall?: boolean }
type SessionsResponse = { data: Session[]; invitations: { name: string | null }[] }

export const staffAccess = signal<{ tokens: readonly TokenListItem[]; sessions: SessionsResponse } | null>(null)

export async function loadStaffAccess(): Promise<void> {
  const [{ data: tokens }, sessions] = await Promise.all([
    apiGet<{ data: TokenListItem[] }>('/tokens'),
    apiGet<SessionsResponse>('/sessions'),
  ])
  staffAccess.value = { tokens, sessions }
}

/** Deletes a token or session. An error with `notFoundReason` is ignored, because it's already deleted then. */
export async function revokeAccess(path: string, notFoundReason: string): Promise<void> {
  const result = await requestOnce('DELETE', path)
  if (result instanceof ApiRequestError && result.reason !== notFoundReason) throw result
  await loadStaffAccess()
}

/** How long an integration's old secret stays valid after it's rotated. */
const rotationGraceSeconds = 24 * 60 * 60

/** A one-time sign-in link for a staff member, or a secret for an integration. */
type IssuedCredential = { name: string | null; text: string; isLink: boolean }

type CredentialResponse = { data: { name: string | null; code?: string; token?: string } }

/** Creates a link or a secret. The request isn't retried, because each attempt would create another one. */
async function createCredential(path: string, body: unknown): Promise<IssuedCredential> {
  const result = await requestOnce<CredentialResponse>('POST', path, { body })
  if (result instanceof ApiRequestError) {
    const wasRejected = result.status > 0 && result.status < 500
    if (wasRejected) throw result

    const message = t('we do not know whether it was made. If the name is in the list now, make a new one there')
    throw new ApiRequestError('UNREACHABLE', message)
  }

  void loadStaffAccess()

  const { name, code, token } = result.data
  if (token !== undefined) return { name, text: token, isLink: false }
  return { name, text: `${externalUrl.value ?? baseUrl}shop#code=${code}`, isLink: true }
}

export function GrantAccessPanel({ isPerson }: { isPerson: boolean }) {
  const [credential, setCredential] = useState<IssuedCredential | null>(null)

  const grantAccess = async (getField: GetFormField) => {
    const permissions = ['orders', 'stock'].filter(permission => getField(permission) !== '')
    const name = getField('name')
    if (!tokenNamePattern.test(name)) {
      throw new ApiRequestError('INVALID', t('A name has only the letters a to z, digits, dots and dashes.'))
    }
    if (staffAccess.peek()?.tokens.some(token => token.name.toLowerCase() === name.toLowerCase())) {
      throw new ApiRequestError('INVALID', t('{name} is in the list already.', { name }))
    }

    const body = { name, may: permissions.length === 0 ? ['read'] : permissions }
    setCredential(await createCredential(isPerson ? '/invitations' : '/tokens', body))
  }

  if (credential !== null) return <CredentialPanel {...credential} />
  return (
    <DetailPanel title={isPerson ? t('Invite somebody') : t('Connect a program')}>
      <Form onSubmit={grantAccess}>
        <TextField label={t('Name')} name="name" maxLength={32} required />
        <Checkbox name="orders" defaultChecked label={t('Orders: sell, pack, cancel')} />
        <Checkbox name="stock" defaultChecked={isPerson} label={t('Products: prices and counts')} />
        <p class="note">{t('Without a tick it is for reading only.')}</p>
        <Button type="submit" class="main" label={isPerson ? t('Make the link') : t('Make its secret')} />
      </Form>
    </DetailPanel>
  )
}

/** Text with a Copy button. The button is hidden over plain HTTP, where browsers provide no clipboard API. */
export function CopyableText({ text, children }: { text: string; children?: ComponentChildren }) {
  const [copiedText, setCopiedText] = useState('')
  const copy = () => navigator.clipboard.writeText(text).then(() => setCopiedText(text))
  return (
    <>
      <p class="once" tabIndex={text.includes('\n') ? 0 : undefined}>
        {text}
      </p>
      <div class="row">
        {navigator.clipboard !== undefined && (
          <Button class={children ? 'main' : ''} onClick={copy} label={copiedText === text ? t('Copied') : t('Copy')} />
        )}
        {children}
      </div>
    </>
  )
}

export const LocalOnlyBanner = () => (
  <Banner
    detail={t('Only this computer reaches the shop. Start it with <code>--host 0.0.0.0</code>, and others do, too.')}
  />
)

/** Shows a new credential. The server stores only its hash, so it can't be shown again. */
function CredentialPanel({ name, text, isLink }: IssuedCredential) {
  const recipient = name ?? t('yourself')
  return (
    <DetailPanel
      title={isLink ? t('Invite {who}', { who: recipient }) : t('This is the secret of {who}.', { who: recipient })}
    >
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
  const [credential, setCredential] = useState<IssuedCredential | null>(null)
  const [isConfirmingRemoval, setConfirmingRemoval] = useState(false)
  const path = `/tokens/${encodeURIComponent(name)}`

  const renew = async (getField: GetFormField) => {
    const keepOldFor = getField('keep') === '' ? 0 : rotationGraceSeconds
    setCredential(
      await (isPerson ? createCredential('/invitations', { name }) : createCredential(`${path}/renew`, { keepOldFor })),
    )
  }

  if (credential !== null) return <CredentialPanel {...credential} />

  const inUseWarning = lastUsed === null ? '' : t('From now on, whatever it sends is refused.')
  const consequences = `${inUseWarning} ${t('What it did stays in the history.')}`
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
        {isConfirmingRemoval ? (
          <>
            <Banner title={t('Remove {name}?', { name })} detail={<span class="quiet">{consequences}</span>} />
            <div class="row">
              <Button type="submit" class="main" label={t('Remove {name}', { name })} />
              <Button onClick={() => setConfirmingRemoval(false)} label={t('Keep it')} />
            </div>
          </>
        ) : (
          <Button onClick={() => setConfirmingRemoval(true)} label={t('Remove')} />
        )}
      </Form>
    </DetailPanel>
  )
}
