import { isLocalMachineAddress } from '@bazaar/client'
import { BazaarError } from '@bazaar/contract'
import { createTransport, type Transporter } from 'nodemailer'
import type { MailAccount } from './settings.ts'

/** The timeout for the mail server. A server that hangs would otherwise block all later e-mails. */
const answerMaxMs = 15_000
const encryptedPort = 465
const usualPort = 587

/** Creates an SMTP client for the owner's mail server. TLS is required unless the server is on this machine. */
export function connectTo({ host, port = usualPort, user = '', password = '' }: MailAccount): Transporter {
  return createTransport({
    host,
    port,
    secure: port === encryptedPort,
    requireTLS: !isLocalMachineAddress(host),
    ...(user !== '' && { auth: { user, pass: password } }),
    pool: true,
    maxConnections: 2,
    connectionTimeout: answerMaxMs,
    greetingTimeout: answerMaxMs,
    socketTimeout: answerMaxMs,
    disableFileAccess: true,
    disableUrlAccess: true,
  })
}

export async function checkAccount(account: MailAccount): Promise<void> {
  const transporter = connectTo(account)
  try {
    await transporter.verify()
  } catch (error) {
    const why = (error as Error).message
    throw new BazaarError('INVALID', `mail must be an account that ${account.host} accepts: ${why}`)
  } finally {
    transporter.close()
  }
}
