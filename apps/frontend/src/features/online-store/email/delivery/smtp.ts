import { lookup } from 'node:dns/promises'
import { domainToASCII } from 'node:url'
import { isLocalMachineAddress } from '@bazaar/client'
import { rejectMetadataService } from '@bazaar/client/address-guard'
import { BazaarError, type MailAccount } from '@bazaar/contract'
import { createTransport, type SMTPPoolOptions, type Transporter } from 'nodemailer'
import { findMailErrorCause, quoteSmtpError } from './smtp-errors.ts'

/** How many emails are sent at the same time. Some providers refuse more connections than this. */
export const maxSmtpConnections = 3

/** How long a mail server has to accept a connection and greet. Nothing was sent yet, so giving up is safe. */
const connectTimeoutMs = 15_000

/** How long it has to acknowledge an email (RFC 5321, 4.5.3.2.6). Giving up sooner would send the email twice. */
const backgroundReplyTimeoutMs = 10 * 60_000

/** How long it has to reply while the owner is waiting for the result. */
export const interactiveReplyTimeoutMs = 45_000

/** On these ports, a connection starts with TLS. Amazon SES offers 2465 for hosts that block 465. */
const implicitTlsPorts = new Set([465, 2465])

/** SMTP2GO has two more. Other servers may use STARTTLS there. */
const smtp2goTlsPorts = new Set([443, 8465])
const smtp2goHostPattern = /(?:^|\.)smtp2go\.com\.?$/i

const defaultPort = 587

/** Creates an SMTP client for the owner's mail server. It requires TLS unless the server is on this machine. */
export function createSmtpTransport(
  { host, port = defaultPort, user = '', password = '', from }: MailAccount,
  replyTimeoutMs = backgroundReplyTimeoutMs,
): Transporter {
  const isLocal = isLocalMachineAddress(host)
  const hasImplicitTls = implicitTlsPorts.has(port) || (smtp2goTlsPorts.has(port) && smtp2goHostPattern.test(host))
  const allowsPlainText = isLocal && !hasImplicitTls

  const options: SMTPPoolOptions = {
    host,
    port,
    // Nodemailer calls this before each connection, and opens the socket itself if it gets none.
    getSocket: (_options, callback) => checkMailHost(host).then(() => callback(null, false), callback),
    // The default greeting is this computer's name, and strict servers hang up unless that is a full domain name.
    name: domainToASCII(from.slice(from.lastIndexOf('@') + 1)),
    secure: hasImplicitTls,
    requireTLS: !isLocal,
    // Debian's Postfix offers STARTTLS with a self-signed certificate. Checking it protects nothing if the same server
    // would be accepted without any TLS.
    ...(allowsPlainText && { tls: { rejectUnauthorized: false } }),
    ...(user !== '' && { auth: { user, pass: password } }),
    pool: true,
    maxConnections: maxSmtpConnections,
    // The outbox decides when to try again.
    maxRequeues: 0,
    dnsTimeout: connectTimeoutMs,
    connectionTimeout: connectTimeoutMs,
    greetingTimeout: connectTimeoutMs,
    socketTimeout: replyTimeoutMs,
    disableFileAccess: true,
    disableUrlAccess: true,
  }
  return createTransport(options)
}

/** A mail server may be on the private network. If the lookup fails, Nodemailer's own lookup reports that. */
async function checkMailHost(host: string): Promise<void> {
  rejectMetadataService(await lookup(host, { all: true }).catch(() => []))
}

/** Checks an account before it's saved, by signing in to its mail server. It sends nothing. */
export async function verifyMailAccount(account: MailAccount): Promise<void> {
  const transporter = createSmtpTransport(account, connectTimeoutMs)
  try {
    await transporter.verify()
  } catch (error) {
    const message = `mail must be an account that ${account.host} accepts: ${quoteSmtpError(error)}`
    throw new BazaarError('INVALID', message, { cause: findMailErrorCause(error) })
  } finally {
    transporter.close()
  }
}
