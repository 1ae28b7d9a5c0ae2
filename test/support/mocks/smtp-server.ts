import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { createInterface } from 'node:readline'
import PostalMime, { type Email } from 'postal-mime'

/** An email as a mail program would show it. `to` is the recipient that the client named to the server. */
export interface ReceivedEmail extends Pick<Email, 'headers' | 'replyTo' | 'attachments'> {
  readonly to: string
  readonly subject: string
  readonly text: string
  readonly html: string
  readonly messageId: string
}

/** The points at which a server can refuse an email. `message` is the end of the text that follows `DATA`. */
export type SmtpStage = 'AUTH' | 'MAIL' | 'RCPT' | 'DATA' | 'message'

export async function startMockSmtpServer(): Promise<MockSmtpServer> {
  const server = new MockSmtpServer()
  await server.start()
  return server
}

/** A mail server on this machine (RFC 5321), with the faults that real ones have. */
export class MockSmtpServer {
  readonly emails: ReceivedEmail[] = []
  /** Every recipient that a client has named, including the rejected ones. */
  readonly recipients: string[] = []
  /** The names by which clients have introduced themselves. */
  readonly clientNames: string[] = []
  port = 0
  /** If set, clients must sign in with this password. */
  password: string | null = null
  /** Returns the reply that rejects a recipient, such as `550 5.1.1 No such user`, or null to accept them. */
  rejectRecipient: (address: string) => string | null = () => null
  /** Replies that replace the usual ones, for every email. */
  refusals: Partial<Record<SmtpStage, string>> = {}
  /** The server has taken the email, but only acknowledges it once this resolves. */
  beforeAcknowledging: (email: ReceivedEmail) => Promise<unknown> | undefined = () => undefined
  readonly #sockets = new Set<Socket>()
  readonly #server = createServer(socket => void this.#serve(socket).catch(() => socket.destroy()))

  /** The `mail` setting of a store that sends through this server. */
  get account(): { host: string; port: number; from: string } {
    return { host: '127.0.0.1', port: this.port, from: 'band@example.org' }
  }

  listEmailsTo(address: string): ReceivedEmail[] {
    return this.emails.filter(({ to }) => to === address)
  }

  /** After `stop`, it listens on the same port again. */
  async start(): Promise<void> {
    await once(this.#server.listen(this.port, '127.0.0.1'), 'listening')
    this.port = (this.#server.address() as AddressInfo).port
  }

  stop(): void {
    for (const socket of this.#sockets) socket.destroy()
    this.#server.close()
  }

  async #serve(socket: Socket): Promise<void> {
    const reply = (line: string) => socket.write(`${line}\r\n`)
    this.#sockets.add(socket)
    socket.on('error', () => {}).on('close', () => this.#sockets.delete(socket))
    reply('220 mail')

    const session: Session = { password: null, to: '' }
    let messageLines: string[] | null = null

    for await (const line of createInterface({ input: socket, crlfDelay: Number.POSITIVE_INFINITY })) {
      if (messageLines === null) {
        const refusal = this.refusals[line.split(' ')[0] as SmtpStage]
        reply(refusal ?? this.#respond(line, session))
        if (line === 'DATA' && refusal === undefined) messageLines = []
      } else if (line === '.') {
        const refusal = this.refusals.message
        if (refusal === undefined) await this.#receive(session.to, messageLines.join('\r\n'))
        messageLines = null
        reply(refusal ?? '250 queued')
      } else {
        messageLines.push(line.replace(/^\./, ''))
      }
    }
  }

  #respond(line: string, session: Session): string {
    const [command, argument = '', credentials = ''] = line.split(' ')
    if (command === 'AUTH') session.password = Buffer.from(credentials, 'base64').toString().split('\0')[2] ?? null
    const isSignedIn = this.password === null || session.password === this.password

    switch (command) {
      case 'EHLO':
        this.clientNames.push(argument)
        return '250-mail\r\n250-AUTH PLAIN\r\n250 8BITMIME'
      case 'AUTH':
        return isSignedIn ? '235 signed in' : '535 5.7.8 Username and Password not accepted'
      case 'MAIL':
        return isSignedIn ? '250 ok' : '530 5.7.0 Authentication required'
      case 'RCPT':
        session.to = /<(.*)>/.exec(line)?.[1] ?? ''
        this.recipients.push(session.to)
        return this.rejectRecipient(session.to) ?? '250 ok'
      case 'DATA':
        return '354 go on'
      default:
        return command === 'QUIT' ? '221 bye' : '250 ok'
    }
  }

  async #receive(to: string, source: string): Promise<void> {
    const {
      subject = '',
      text = '',
      html = '',
      messageId = '',
      headers,
      replyTo,
      attachments,
    } = await PostalMime.parse(source)
    const email = { to, subject, text, html, messageId, headers, replyTo, attachments }

    this.emails.push(email)
    await this.beforeAcknowledging(email)
  }
}

interface Session {
  password: string | null
  to: string
}
