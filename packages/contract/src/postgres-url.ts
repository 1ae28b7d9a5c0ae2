const example = 'postgres://user:password@host:5432/name'

/** Splits a PostgreSQL URL into credentials, hosts and the rest. Special characters in the password must be percent-encoded. */
const form = /^(postgres(?:ql)?:\/\/(?:[^/?#]*@)?)([^/?#@]*)((?:\/[^?#@]*)?(?:\?\w+=[^#]*)?)$/
const server = /^(\[[^\]]*\]|[^:]*)(:\d+)?$/
const halfEncoded = /%(?![0-9a-f]{2})/i

/** Matches user and password in a database URL, even if the password is not percent-encoded: it ends at the last `@`. */
const typed = /^(postgres(?:ql)?:\/\/[^/?#@:]+:)(.+)(?=@[^@]*$)/

/** Splits a URL with several hosts into one URL per host, for node-postgres. Error messages never include the password. */
export function splitPostgresUrl(url: string): string[] {
  const encoded = url.replace(typed, (_, user, password) => user + password.replace(/[/?#@]/g, encodeURIComponent))
  const [, start = '', hosts = '', end] = form.exec(url) ?? form.exec(encoded) ?? []
  const each = hosts.split(',')
  const addresses = each.map(host => `${start}${host}${end}`)
  const areHosts =
    each.every(host => server.test(host)) && addresses.every(address => URL.canParse(address.replace('@/', '@host/')))
  if (start === '' || halfEncoded.test(start) || !areHosts) {
    throw new Error(
      `must be an address such as ${example}; in user and password, / ? # @ % are written %2F %3F %23 %40 %25`,
    )
  }

  return addresses
}

/** The host and port of a server, without user and password, for messages. */
export function getPostgresHost(url: string): string {
  return form.exec(url)?.[2] || 'the database'
}
