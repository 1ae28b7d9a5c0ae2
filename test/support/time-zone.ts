/**
 * Switches this process to a time zone in which it's around noon, so that "today" doesn't change during a test. Call
 * this first: shops and browsers inherit the zone when they start.
 */
export function useMiddayTimeZone(): void {
  // The sign of these zones is inverted: `Etc/GMT+2` is two hours behind UTC.
  const hoursBehind = new Date().getUTCHours() - 12
  process.env.TZ = `Etc/GMT${hoursBehind < 0 ? '' : '+'}${hoursBehind}`
}

/** A time zone whose date isn't UTC's right now, and stays the same for at least an hour. */
export const distantTimeZone = new Date().getUTCHours() < 11 ? 'Etc/GMT+12' : 'Pacific/Kiritimati'
