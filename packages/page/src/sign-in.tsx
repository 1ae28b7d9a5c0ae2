import { endedAt, ShopRefusal } from './api.ts'
import { enterWith, type Invitation, invitation, isSignedOut, signIn, signOut } from './live.ts'
import { say } from './say.ts'
import { type Fields, Form } from './ui/form.tsx'
import { Button, TextField } from './ui/parts.tsx'
import { timeOf } from './words.ts'

export function SignIn({ what }: { what: string }) {
  const submit = async (field: Fields) => {
    if (!(await signIn(field('token')))) throw new ShopRefusal('UNREACHABLE', say('that is not this shop’s token'))
  }

  return (
    <Form class="card sign-in" onSend={submit}>
      <h2>{what}</h2>
      {isSignedOut.value && (
        <p>
          {endedAt.value !== null && say('The owner ended your access at {time}.', { time: timeOf(endedAt.value) })}{' '}
          {say('What you did before is saved. What you have typed is still here.')}
        </p>
      )}
      <p class="note">{say('Ask the owner for a link. The owner’s own is what <code>bazaar up</code> prints.')}</p>
      <TextField label={say('Or type a token')} name="token" type="password" required />
      <div class="row">
        <Button class="main" type="submit" label={say('Sign in')} />
        {isSignedOut.value && <Button onClick={signOut} label={say('Go on without')} />}
      </div>
    </Form>
  )
}

/** Asks for a click before using a one-time sign-in link, so that e-mail scanners that open links do not use it up. */
export function Welcome({ link }: { link: Invitation }) {
  const goOn = () => {
    invitation.value = null
  }

  return (
    <Form class="card sign-in" onSend={() => enterWith(link)}>
      <h2>{say('Welcome to this shop.')}</h2>
      <p class="note">{say('This link signs you in once, on this device.')}</p>
      <div class="row">
        <Button class="main" type="submit" label={say('Sign in')} />
        <Button onClick={goOn} label={say('Go on without')} />
      </div>
    </Form>
  )
}
