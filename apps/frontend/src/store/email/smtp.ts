import { isLocalMachineAddress } from '@bazaar/client'
import { BazaarError, type MailAccount } from '@bazaar/contract'
import { createTransport, type Transporter } from 'nodemailer'

/** The timeout for the mail server. A server that hangs would otherwise block all later emails. */
const smtpTimeoutMs = 15_000

const implicitTlsPort = 465
const defaultPort = 587

/** Creates an SMTP client for the owner's mail server. It requires TLS unless the server is on this machine. */
export function createSmtpTransport({ host, port = defaultPort, user = '', password = '' }: MailAccount): Transporter {
  return createTransport({
    host,
    port,
    secure: port === implicitTlsPort,
    requireTLS: !isLocalMachineAddress(host),
    ...(user !== '' && { auth: { user, pass: password } }),
    pool: true,
    maxConnections: 2,
    connectionTimeout: smtpTimeoutMs,
    greetingTimeout: smtpTimeoutMs,
    socketTimeout: smtpTimeoutMs,
    disableFileAccess: true,
    disableUrlAccess: true,
  })
}

export async function verifyMailAccount(account: MailAccount): Promise<void> {
  const transporter = createSmtpTransport(account)
  try {
    await transporter.verify()
  } catch (error) {
    const { message } = error as Error
    throw new BazaarError('INVALID', `mail must be an account that ${account.host} accepts: ${message}`)
  } finally {
    transporter.close()
  }
}
