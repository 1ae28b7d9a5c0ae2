import { ApiRequestError, sessionRevokedAt } from '../shared/api.ts'
import { t } from '../shared/i18n.ts'
import { formatDateTime } from './format.ts'
import {
  acceptInvitation,
  isSignedOut,
  type PendingInvitation,
  pendingInvitation,
  signIn,
  signOut,
} from './shop-state.ts'
import { Button } from './ui/button.tsx'
import { TextField } from './ui/fields.tsx'
import { Form, type GetFormField } from './ui/form.tsx'

export function SignInForm({ title }: { title: string }) {
  const submit = async (getField: GetFormField) => {
    const isValid = await signIn(getField('token'))
    if (!isValid) throw new ApiRequestError('UNREACHABLE', t('that is not this shop’s token'))
  }

  return (
    <Form class="card sign-in" onSubmit={submit}>
      <h2>{title}</h2>
      {isSignedOut.value && (
        <p>
          {sessionRevokedAt.value !== null &&
            t('The owner ended your access at {time}.', { time: formatDateTime(sessionRevokedAt.value) })}{' '}
          {t('What you did before is saved. What you have typed is still here.')}
        </p>
      )}
      <p class="note">{t('Ask the owner for a link. The owner’s own is what <code>bazaar up</code> prints.')}</p>
      <TextField label={t('Or type a token')} name="token" type="password" required />
      <div class="row">
        <Button variant="primary" type="submit" label={t('Sign in')} />
        {isSignedOut.value && <Button onClick={signOut} label={t('Go on without')} />}
      </div>
    </Form>
  )
}

/** Requires a click before it uses a one-time sign-in link, so email scanners that open links don't use it up. */
export function AcceptInvitationForm({ invitation }: { invitation: PendingInvitation }) {
  const dismiss = () => {
    pendingInvitation.value = null
  }

  return (
    <Form class="card sign-in" onSubmit={() => acceptInvitation(invitation)}>
      <h2>{t('Welcome to this shop.')}</h2>
      <p class="note">{t('This link signs you in once, on this device.')}</p>
      <div class="row">
        <Button variant="primary" type="submit" label={t('Sign in')} />
        <Button onClick={dismiss} label={t('Go on without')} />
      </div>
    </Form>
  )
}
