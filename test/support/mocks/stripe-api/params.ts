import { check } from './errors.ts'
import type { Metadata, Params } from './types.ts'

/** Stripe's amounts have at most eight digits. */
export const maxAmount = 99_999_999

/** Decodes `a[b][0]=1&c[]=2` into `{ a: { b: ['1'] }, c: ['2'] }`. */
export function decodeForm(encoded: string): Params {
  const root: Params = {}

  for (const [name, value] of new URLSearchParams(encoded)) {
    const path = name.replaceAll(']', '').split('[')
    if (!path.includes('__proto__')) setNested(root, path, value)
  }

  return root
}

function setNested(parent: Params, [step = '', ...rest]: string[], value: string): void {
  const key = step === '' ? parent.length : step
  const [nextStep] = rest
  if (nextStep === undefined) {
    parent[key] = value
    return
  }

  const isArray = step !== 'metadata' && /^\d*$/.test(nextStep)
  if (!Object.hasOwn(parent, key)) parent[key] = isArray ? [] : {}
  setNested(parent[key], rest, value)
}

export function parseInteger(value: string | number, param: string, min: number, max = maxAmount): number {
  const isValid = /^\d+$/.test(String(value)) && Number(value) >= min && Number(value) <= max
  check(isValid, `${param} must be an integer from ${min} to ${max}.`, { param, code: 'parameter_invalid_integer' })

  return Number(value)
}

export function parseMetadata(given: Metadata | '' | undefined): Metadata {
  const entries = Object.entries(given || {}).filter(([, value]) => value !== '')
  const fits = entries.length <= 50 && entries.every(([key, value]) => key.length <= 40 && value.length <= 500)
  check(fits, 'Metadata takes 50 keys of 40 characters, with values of 500 characters.', { param: 'metadata' })

  return Object.fromEntries(entries)
}
