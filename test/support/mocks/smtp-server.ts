import type { AddressInfo } from 'node:net'
import { createServer } from 'node:net'

/** Takes e-mails on this machine (RFC 5321), as the mail server of a shop's owner does. */
export async function startMockSmtpServer() {
  const emails: { to: string; text: string }[] = []
  const sockets = new Set<Socket>()
  const server = createServer(socket => {
    sockets.add(socket)
    let [text, to, isMail] = ['', '', false]
    socket.write('220 mail\r\n')
    socket.on('error', () => {})
    socket.on('data', data => {
      text += data
      for (;;) {
        const end = text.indexOf(isMail ? '\r\n.\r\n' : '\r\n')
        if (end === -1) return

        const line = text.slice(0, end)
        text = text.slice(end + (isMail ? 5 : 2))
        if (isMail) emails.push({ to, text: line })
        if (line.startsWith('RCPT')) to = /<(.*)>/.exec(line)?.[1] ?? ''
        const answers = [
          [/^DATA$/, '354 go on'],
          [/^EHLO/, '250-mail\r\n250 8BITMIME'],
          [/^QUIT/, '221 bye'],
        ] as const
        const answer = isMail ? '250 taken' : (answers.find(([command]) => command.test(line))?.[1] ?? '250 ok')
        isMail = !isMail && line === 'DATA'
        socket.write(`${answer}\r\n`)
      }
    })
  })

  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))

  const stop = () => {
    for (const socket of sockets) socket.destroy()
    server.close()
  }

  return { port: (server.address() as AddressInfo).port, emails, stop }
}
