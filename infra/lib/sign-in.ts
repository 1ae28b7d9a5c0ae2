/** The owner's one-time sign-in link. Its code stays in the CDK context on this computer; AWS gets only the digest. */
import { hash, randomBytes } from 'node:crypto'
import type { SignInDigest } from '@bazaar/contract'
import { readCdkContext, writeCdkContext } from './context-file.ts'

/** How long a link works. It leaves time for a new domain's DNS record and certificate. */
const linkLifetimeMs = 24 * 60 * 60 * 1000

/** A saved code that was never deployed is replaced once it has less time left than this. */
const minRemainingLifetimeMs = 12 * 60 * 60 * 1000

/** A link is the shop's URL, this path, and the code. */
export const signInPath = '/shop#code='

export interface SignInCode {
  readonly code: string
  /** In Unix milliseconds. */
  readonly expiresAt: number
  /** The AWS account and region that the code is for. Missing if it was created without credentials. */
  readonly target?: string
  /** True once the stack was seen with an instance. The code may have been used, so no other instance gets it. */
  readonly wasDeployed?: boolean
}

/** What is known of the stack that is about to be deployed. */
export interface SignInTarget {
  readonly name: string
  /** The link of the stack's last deployment. */
  readonly previous: SignInDigest | null
  /** Whether the instance that got that link still exists. */
  readonly hasInstance: boolean
}

export interface SignInPlan {
  /** The link to put in the template. */
  readonly signIn: SignInDigest
  /** What the CDK context has to hold. Null if the code is on another computer, and this one has none. */
  readonly saved: SignInCode | null
  /** False if the link was deployed before. */
  readonly isNew: boolean
}

/**
 * Chooses a deployment's link. An instance keeps the one that it has, even if that is used or expired, because a change
 * would restart it. A new instance gets a code that no other has had. `target` is null without credentials.
 */
export function planSignIn(saved: SignInCode | null, target: SignInTarget | null, now: number): SignInPlan {
  if (target === null) {
    const code = saved ?? generateSignInCode(now)
    return { signIn: toSignInDigest(code), saved: code, isNew: !code.wasDeployed && code.expiresAt > now }
  }

  const { name, previous, hasInstance } = target
  if (previous !== null && hasInstance) {
    return { signIn: previous, saved: saved && retireCode(saved, name), isNew: false }
  }

  const isSavedDeployed = saved !== null && toSignInDigest(saved).digest === previous?.digest
  const isUnused = saved !== null && !saved.wasDeployed && !isSavedDeployed && (saved.target ?? name) === name
  const code = isUnused && saved.expiresAt - now >= minRemainingLifetimeMs ? saved : generateSignInCode(now)
  return { signIn: toSignInDigest(code), saved: { ...code, target: name }, isNew: true }
}

/**
 * Keeps a code from being deployed later. A code that was only synthesized for another region loses its target, because
 * a deployed code's target says which region the saved options belong to.
 */
function retireCode(code: SignInCode, currentTarget: string): SignInCode {
  const isForOtherTarget = !code.wasDeployed && (code.target ?? currentTarget) !== currentTarget
  return { ...code, wasDeployed: true, ...(isForOtherTarget && { target: undefined }) }
}

export function generateSignInCode(now: number): SignInCode {
  return { code: randomBytes(24).toString('base64url'), expiresAt: now + linkLifetimeMs }
}

export function toSignInDigest({ code, expiresAt }: SignInCode): SignInDigest {
  return { digest: hash('sha256', code), expiresAt }
}

/** The part of a resource's name that changes with the link. */
export function getSignInResourceName({ digest }: SignInDigest): string {
  return `Link${digest.slice(0, 12)}`
}

export const getSignInContextKey = (stackName: string): string => `signIn:${stackName}`

/** Returns null if the context value is missing or isn't a saved code. */
export function parseSignInCode(value: unknown): SignInCode | null {
  const { code, expiresAt } = (value ?? {}) as Partial<SignInCode>
  return typeof code === 'string' && Number.isSafeInteger(expiresAt) ? (value as SignInCode) : null
}

export function readSignInCode(stackName: string): SignInCode | null {
  return parseSignInCode(readCdkContext()[getSignInContextKey(stackName)])
}

export function saveSignInCode(stackName: string, code: SignInCode): void {
  writeCdkContext({ ...readCdkContext(), [getSignInContextKey(stackName)]: code })
}

/** Keeps the saved code from being deployed again, even if the stack is deleted elsewhere. */
export function markSignInCodeDeployed(stackName: string): void {
  const saved = readSignInCode(stackName)
  if (saved !== null && !saved.wasDeployed) saveSignInCode(stackName, { ...saved, wasDeployed: true })
}
