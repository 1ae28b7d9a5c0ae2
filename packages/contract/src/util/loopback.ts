const loopbackHostPattern = /^(?:(?:.+\.)?localhost|127(?:\.\d+){3}|\[::1\])$/

/** Whether an absolute URL leads to the computer that opens it, so that other devices can't use it. */
export function isLoopbackUrl(url: string): boolean {
  return loopbackHostPattern.test(new URL(url).hostname)
}
