import { formatSignInDigest, parseSignInDigest } from '@bazaar/contract'
import t from 'tap'
import { assertShape } from '../../test/support/assert-shape.ts'
import { generateSignInCode, planSignIn, type SignInTarget, toSignInDigest } from '../lib/sign-in.ts'
import { describeSignInLink } from '../lib/sign-in-messages.ts'

const hourMs = 60 * 60 * 1000
const now = Date.UTC(2026, 2, 1, 12)

const newStack: SignInTarget = { name: '1/us-east-1', previous: null, hasInstance: false }
const saved = { ...generateSignInCode(now), target: newStack.name }
const place = { stackName: 'Bazaar', region: 'us-east-1' }
const signIn = toSignInDigest(saved)
const runningStack = { ...newStack, previous: signIn, hasInstance: true }

t.test('a code that was synthesized is the one that gets deployed', async t => {
  const synthesized = planSignIn(null, null, now)
  t.strictSame(planSignIn(synthesized.saved, null, now + hourMs), synthesized)
  t.hasStrict(planSignIn(synthesized.saved, newStack, now + hourMs), { signIn: synthesized.signIn, isNew: true })
})

t.test('an instance keeps its link, whichever computer deploys it and however late', async t => {
  for (const local of [saved, null, generateSignInCode(now)]) {
    t.hasStrict(planSignIn(local, runningStack, now + 1000 * hourMs), { signIn, isNew: false })
  }

  t.hasStrict(planSignIn(saved, null, now + 1000 * hourMs), { signIn, isNew: false }, "if the stack can't be seen")
})

t.test('a new instance never gets a code that may be used, or that expires soon', async t => {
  const cases = {
    'after cdk destroy': planSignIn(planSignIn(saved, runningStack, now).saved, newStack, now),
    'after the instance was lost': planSignIn(saved, { ...runningStack, hasInstance: false }, now),
    'in another region': planSignIn(saved, { ...newStack, name: '1/eu-west-1' }, now),
    'long after cdk synth': planSignIn(saved, newStack, now + 13 * hourMs),
  }

  for (const [name, plan] of Object.entries(cases)) {
    t.not(plan.signIn.digest, signIn.digest, name)
    t.ok(plan.signIn.expiresAt >= now + 24 * hourMs, name)
  }
})

t.test('a link is printed only with its own code, until it expires, and with a warning about HTTP', async t => {
  const outputs = { SignInUrl: 'https://shop.example/shop#code=', SignInDigest: formatSignInDigest(signIn) }
  assertShape(t, describeSignInLink(place, outputs, saved, now), {
    length: 2,
    0: outputs.SignInUrl + saved.code,
    1: /^works once, until 2026-03-02 12:00 UTC/,
  })
  t.match(
    describeSignInLink(place, { ...outputs, SignInUrl: 'http://192.0.2.7/shop#code=' }, saved, now)[2],
    /plain HTTP/,
  )

  assertShape(t, describeSignInLink(place, outputs, saved, saved.expiresAt), [
    /^the link expired .* bazaar deploy login/,
  ])
  assertShape(t, describeSignInLink(place, outputs, generateSignInCode(now), now), [
    /doesn't have .* bazaar deploy login/,
  ])
  assertShape(t, describeSignInLink(place, {}, saved, now), [/bazaar deploy update/])
})

t.test('a malformed digest is rejected without being quoted', async t => {
  t.strictSame(parseSignInDigest(formatSignInDigest(signIn)), signIn)

  for (const text of [saved.code, signIn.digest, `${signIn.digest}@2026-13-01T00:00:00Z`]) {
    t.throws(() => parseSignInDigest(text), { message: /^BAZAAR_SIGN_IN_DIGEST must be .* 2026-03-01T12:00:00Z$/ })
  }
})

t.test("a code that was only synthesized for another region doesn't count as deployed there", async t => {
  const elsewhere = { ...generateSignInCode(now), target: 'account/other-region' }
  t.hasStrict(planSignIn(elsewhere, runningStack, now).saved, { wasDeployed: true, target: undefined })

  const deployedElsewhere = { ...elsewhere, wasDeployed: true }
  t.strictSame(planSignIn(deployedElsewhere, runningStack, now).saved, deployedElsewhere)
})
