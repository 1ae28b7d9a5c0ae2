import t from 'tap'
import { extractBasicAuth, parseUrlWithCredentials, redactUrl } from '../src/util/url-credentials.ts'

/** Returns where a request to the URL goes, and the credentials that its receiver sees. */
function describeRequest(source: string | URL): [url: string, credentials: string] {
  const { url, headers } = extractBasicAuth(source)
  return [url.href, Buffer.from(headers.authorization?.slice('Basic '.length) ?? '', 'base64').toString()]
}

t.test('a password works with or without percent-encoding', async t => {
  const passwords = ['100%', '%abc', '5%off%20x', 'a#b', '12#b', '#', 'a@b', 'a/b', 'a?b', 'a:b', 'a\\b', 'a b', 'ä€😀']
  for (const password of passwords) {
    for (const written of [password, encodeURIComponent(password)]) {
      const url = parseUrlWithCredentials(`https://anna:${written}@erp.test/hook?a=1`)
      t.strictSame(url && describeRequest(url), ['https://erp.test/hook?a=1', `anna:${password}`], written)
    }
  }
})

t.test('a URL with @ in its user name, path or query is read the standard way', async t => {
  const urls = [
    'https://erp.test/@anna',
    'https://erp.test:8443/?to=a@b.test',
    'http://erp/?to=a@b.test',
    'http://localhost:81/@anna',
    'https://anna@b.test:pw@erp.test/@anna',
    'https://token@erp.test/',
  ]
  for (const url of urls) t.equal(parseUrlWithCredentials(url)?.href, new URL(url).href, url)
})

t.test('a URL is rejected if it is unclear where the password ends', async t => {
  const urls = ['anna:12/b@erp.test', 'anna:?b@erp.test', 'anna:a@b/c@erp.test', 'anna:a#b@erp.test/?to=a@b.test']
  for (const url of urls) t.equal(parseUrlWithCredentials(`https://${url}`), null, url)
})

t.test('a URL that an older release stored with a stray % is sent with the password as typed', async t => {
  for (const password of ['100%', '%abä', '5%off ä@:😀']) {
    const storedUrl = new URL(`https://anna:${password}@erp.test/`).href
    t.strictSame(describeRequest(storedUrl), ['https://erp.test/', `anna:${password}`])
  }
})

t.test('redaction hides a password wherever it ends', async t => {
  t.equal(redactUrl('https://anna:a#b/c@d\n@erp.test/hook'), 'https://***@erp.test/hook')
  t.equal(redactUrl('anna:a://b@erp.test'), '***@erp.test')
  t.equal(redactUrl('https://erp.test/hook'), 'https://erp.test/hook')
})
