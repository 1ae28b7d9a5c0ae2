import type { TokenRight } from '@bazaar/contract'
import { callerName } from '@bazaar/contract/limits'
import { signal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { attempt, call, ShopRefusal } from '../api.ts'
import { outerUrl, ownUrl } from '../live.ts'
import { close } from '../route.ts'
import { say } from '../say.ts'
import { Choice, type Fields, Form } from '../ui/form.tsx'
import { Banner, Button, TextField } from '../ui/parts.tsx'
import { QrCode } from '../ui/qr-code.tsx'
import { Panel } from '../ui/work.tsx'

export interface NamedToken {
  name: string
  may: readonly TokenRight[]
  lastUsed: string | null
  /** True for a person, who signs in with a link. False for a program, which has a secret. */
  isPerson: boolean
}

/** A device that somebody is signed in on. `name` is null for the owner. */
type Session = { id: string; name: string | null; since: string; device?: string; isWall?: boolean }
type Sessions = { data: Session[]; invitations: { name: string | null }[] }

export const access = signal<{ tokens: readonly NamedToken[]; sessions: Sessions } | null>(null)

export async function readAccess(): Promise<void> {
  const [{ data: tokens }, sessions] = await Promise.all([
    call<{ data: NamedToken[] }>('/tokens'),
    call<Sessions>('/sessions'),
  ])
  access.value = { tokens, sessions }
}

/** Deletes a token or session. The error code `gone` is ignored, because it only means that it is already deleted. */
export async function remove(path: string, gone: string): Promise<void> {
  const answer = await attempt('DELETE', path)
  if (answer instanceof ShopRefusal && answer.reason !== gone) throw answer
  await readAccess()
}

/** How long the old secret of a program stays valid after a renewal, in seconds */
const changeOverSeconds = 24 * 60 * 60

/** A credential to hand out: a one-time sign-in link for a person, or a secret for a program */
type Key = { name: string | null; text: string; isLink: boolean }

/** Makes a link or a secret. The request is not repeated, because each request would make another link or secret. */
async function make(path: string, body: unknown): Promise<Key> {
  const answer = await attempt<{ data: { name: string | null; code?: string; token?: string } }>('POST', path, { body })
  if (!(answer instanceof ShopRefusal)) {
    const { name, code, token } = answer.data
    void readAccess()
    return { name, text: token ?? `${outerUrl.value ?? ownUrl}shop#code=${code}`, isLink: token === undefined }
  }
  if (answer.status > 0 && answer.status < 500) throw answer

  const cure = say('we do not know whether it was made. If the name is in the list now, make a new one there')
  throw new ShopRefusal('UNREACHABLE', cure)
}

export function Newcomer({ isPerson }: { isPerson: boolean }) {
  const [key, setKey] = useState<Key | null>(null)

  const letIn = async (field: Fields) => {
    const may = ['orders', 'stock'].filter(right => field(right) !== '')
    const name = field('name')
    if (!callerName.test(name)) {
      throw new ShopRefusal('INVALID', say('A name has only the letters a to z, digits, dots and dashes.'))
    }
    if (access.peek()?.tokens.some(token => token.name.toLowerCase() === name.toLowerCase())) {
      throw new ShopRefusal('INVALID', say('{name} is in the list already.', { name }))
    }

    const body = { name, may: may.length === 0 ? ['read'] : may }
    setKey(await make(isPerson ? '/invitations' : '/tokens', body))
  }

  if (key !== null) return <ShownOnce {...key} />
  return (
    <Panel title={isPerson ? say('Invite somebody') : say('Connect a program')}>
      <Form onSend={letIn}>
        <TextField label={say('Name')} name="name" maxLength={32} required />
        <Choice name="orders" defaultChecked label={say('Orders: sell, pack, cancel')} />
        <Choice name="stock" defaultChecked={isPerson} label={say('Products: prices and counts')} />
        <p class="note">{say('Without a tick it is for reading only.')}</p>
        <Button type="submit" class="main" label={isPerson ? say('Make the link') : say('Make its secret')} />
      </Form>
    </Panel>
  )
}

/** A text with a Copy button. The button is hidden on plain HTTP (except localhost), where browsers offer no clipboard. */
export function Copy({ text, children }: { text: string; children?: ComponentChildren }) {
  const [copied, setCopied] = useState('')
  const copy = () => navigator.clipboard.writeText(text).then(() => setCopied(text))
  return (
    <>
      <p class="once" tabIndex={text.includes('\n') ? 0 : undefined}>
        {text}
      </p>
      <div class="row">
        {navigator.clipboard !== undefined && (
          <Button class={children ? 'main' : ''} onClick={copy} label={copied === text ? say('Copied') : say('Copy')} />
        )}
        {children}
      </div>
    </>
  )
}

export const OnlyHere = () => (
  <Banner
    more={say('Only this computer reaches the shop. Start it with <code>--host 0.0.0.0</code>, and others do, too.')}
  />
)

function ShownOnce({ name, text, isLink }: Key) {
  const who = name ?? say('yourself')
  return (
    <Panel title={isLink ? say('Invite {who}', { who }) : say('This is the secret of {who}.', { who })}>
      {isLink && outerUrl.value === null && <OnlyHere />}
      {isLink && outerUrl.value !== null && (
        <>
          <p>{say('Scan this with the other phone, or send the link.')}</p>
          <QrCode text={text} margin={1} label={say('QR code of the link')} />
        </>
      )}
      <Copy text={text}>
        <Button onClick={close} label={say('I have it')} />
      </Copy>
      <p class="note">
        {isLink
          ? say('It works once, and for a day. Nobody needs a password.')
          : say('It is shown only now. The shop keeps no copy.')}
      </p>
    </Panel>
  )
}

export function TokenPanel({ token: { name, lastUsed, isPerson } }: { token: NamedToken }) {
  const [key, setKey] = useState<Key | null>(null)
  const [isRemoving, setRemoving] = useState(false)
  const path = `/tokens/${encodeURIComponent(name)}`

  const renew = async (field: Fields) => {
    const keepOldFor = field('keep') === '' ? 0 : changeOverSeconds
    setKey(await (isPerson ? make('/invitations', { name }) : make(`${path}/renew`, { keepOldFor })))
  }

  if (key !== null) return <ShownOnce {...key} />

  const refused = lastUsed === null ? '' : say('From now on, whatever it sends is refused.')
  const outcome = `${refused} ${say('What it did stays in the history.')}`
  return (
    <Panel title={name}>
      <Form onSend={renew}>
        {isPerson ? (
          <p class="note">{say('For another device, or to come back.')}</p>
        ) : (
          <Choice name="keep" label={say('Keep the old secret for a day, to change over')} />
        )}
        <Button type="submit" label={isPerson ? say('New link') : say('New secret')} />
      </Form>
      <Form class="cut" onSend={() => remove(path, 'TOKEN_NOT_FOUND').then(close)}>
        {isRemoving ? (
          <>
            <Banner head={say('Remove {name}?', { name })} more={<span class="quiet">{outcome}</span>} />
            <div class="row">
              <Button type="submit" class="main" label={say('Remove {name}', { name })} />
              <Button onClick={() => setRemoving(false)} label={say('Keep it')} />
            </div>
          </>
        ) : (
          <Button onClick={() => setRemoving(true)} label={say('Remove')} />
        )}
      </Form>
    </Panel>
  )
}
