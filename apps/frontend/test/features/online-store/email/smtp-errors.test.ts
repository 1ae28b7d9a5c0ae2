import type { EmailFailureReason, MailErrorCause } from '@bazaar/contract'
import t from 'tap'
import { type SmtpStage, startMockSmtpServer } from '../../../../../../test/support/mocks/smtp-server.ts'
import { toMailOptions } from '../../../../src/features/online-store/email/delivery/envelope.ts'
import { createSmtpTransport } from '../../../../src/features/online-store/email/delivery/smtp.ts'
import {
  classifySmtpError,
  findMailErrorCause,
  isAccountFailure,
  isPermanentFailure,
} from '../../../../src/features/online-store/email/delivery/smtp-errors.ts'

type Case = readonly [reply: string, reason: EmailFailureReason]

/** Trouble with the seller's account, which providers report at any stage after the login. */
const accountCases: readonly Case[] = [
  ['550 5.2.251 Sender throttled due to continuous mailbox full errors.', 'limit-reached'],
  ['550 5.2.252 Sender throttled due to continuous send as denied errors.', 'limit-reached'],
  ['550 5.4.5 Daily user sending limit exceeded', 'limit-reached'],
  ['550 Daily sending quota exceeded', 'limit-reached'],
  ['454 Throttling failure: Maximum sending rate exceeded.', 'limit-reached'],
  ['450-Requested mail action not taken: mailbox unavailable\r\n450 Mail send limit exceeded.', 'limit-reached'],
  ['554 Message rejected: Sending paused for this account.', 'sender-rejected'],
  ['554 Message rejected: Email address is not verified.', 'sender-rejected'],
  ['550 5.1.8 Access denied, bad outbound sender', 'sender-rejected'],
  ['553 5.7.1 Sender address rejected: not owned by user', 'sender-rejected'],
  ['554 5.2.0 STOREDRV.Submission.Exception:OutboundSpamException', 'sender-rejected'],
  ['554 5.7.1 Service unavailable; Client host [192.0.2.1] blocked using zen.spamhaus.org', 'sender-rejected'],
  ['550 Outgoing mail from band@example.org is suspended', 'sender-rejected'],
  ['530 5.7.0 Authentication required', 'login-failed'],
  ['554 5.7.1 Relay access denied', 'login-failed'],
  ['421 4.3.2 Shutting down', 'unreachable'],
]

const dataCases: readonly Case[] = [
  ...accountCases,
  ['451 4.3.0 Error: queue file write error', 'deferred'],
  ['554 Transaction failed', 'deferred'],
  ['552 Message exceeds max send limit of 10 MB', 'deferred'],
  ['554 5.2.2 mailbox full; STOREDRV.Submission.Exception:QuotaExceededException', 'deferred'],
  ['552 5.2.2 Mailbox size limit exceeded', 'deferred'],
  ['550 5.1.1 User unknown', 'recipient-rejected'],
  ['550 5.7.1 Refused, see https://example.org/spam', 'deferred'],
  ['554 5.7.1 Spam filter unavailable, try again later', 'deferred'],
  ['554 5.7.1 Rejected as spam', 'message-rejected'],
  ['550 5.7.1 Message content rejected', 'message-rejected'],
  ['552 5.3.4 Error: message file too big', 'message-rejected'],
  ['552 Message size exceeds fixed maximum message size', 'message-rejected'],
  ['552 5.2.3 Exceeds the administrative limit', 'message-rejected'],
  ['552 Cannot send: message size limit exceeded', 'message-rejected'],
  ['552 Message exceeds the maximum size', 'message-rejected'],
  ['554 Message length is more than 10485760 bytes', 'message-rejected'],
  ['554 5.7.1 Rejected by SpamAssassin', 'message-rejected'],
  ['554 5.7.1 Blocked using zen.spamhaus.org', 'deferred'],
]

const casesByStage: Record<SmtpStage, readonly Case[]> = {
  AUTH: [
    ['535 5.7.8 Username and Password not accepted', 'login-failed'],
    ['535 5.7.139 Authentication unsuccessful, basic authentication is disabled', 'login-failed'],
    ['525 5.7.1 Unauthorized IP address', 'login-failed'],
    ['454 4.7.0 Too many login attempts, please try again later', 'login-failed'],
  ],
  MAIL: [
    ...accountCases,
    ['550 No', 'sender-rejected'],
    ['550 5.1.1 User unknown', 'sender-rejected'],
    ['451 4.3.0 Temporary lookup failure', 'unreachable'],
  ],
  RCPT: [
    ...accountCases,
    ['550 no such user', 'recipient-rejected'],
    ['550 <daily.limit@example.org> unknown', 'recipient-rejected'],
    ['550 5.1.1 <later@example.org>: Recipient address rejected: User unknown', 'recipient-rejected'],
    ['550 5.1.1 No such user. Check the address and try again.', 'recipient-rejected'],
    ['550 5.1.10 RESOLVER.ADR.RecipientNotFound; Recipient not found by SMTP address lookup', 'recipient-rejected'],
    ['552 5.2.2 The mailbox is over its daily quota', 'recipient-rejected'],
    ['550 5.7.1 client [192.0.2.1] blocked by a list', 'deferred'],
    ['554 5.7.1 <buyer@example.org>: Access denied', 'deferred'],
    ['550 5.7.1 No such user!', 'recipient-rejected'],
    ['450 4.7.1 Greylisted', 'deferred'],
    ['550 5.2.1 The user is receiving mail too quickly. Please resend your message at a later time.', 'deferred'],
    ['550 Mailbox temporarily unavailable', 'deferred'],
    ['550 5.7.1 Busy, try again after 60 seconds', 'deferred'],
    ['550 5.7.1 Busy, retry in 10 minutes', 'deferred'],
    ['550 5.7.1 Try again tomorrow', 'deferred'],
    ['550-5.7.1 Busy, please try again\r\n550 5.7.1 in an hour', 'deferred'],
    ['550 5.1.1 No such user. Try again after checking the address.', 'recipient-rejected'],
    ['550 No such user here [10.5.1.8]', 'recipient-rejected'],
    ['550 Daily sending quota exceeded for [10.5.1.1]', 'limit-reached'],
  ],
  DATA: dataCases,
  message: dataCases,
}

for (const [stage, cases] of Object.entries(casesByStage)) {
  t.test(`a refusal at ${stage} tells a bad email from a bad account`, async t => {
    const server = await startMockSmtpServer()
    const transport = createSmtpTransport({ ...server.account, user: 'band', password: 'secret' })
    t.teardown(() => {
      transport.close()
      server.stop()
    })

    for (const [reply, reason] of cases) {
      server.refusals = { [stage]: reply }
      const sending = transport.sendMail({ from: server.account.from, to: 'buyer@example.org', text: 'Thanks' })
      const failure = await sending.then(() => null, classifySmtpError)
      t.equal(failure?.reason, reason, reply)

      // Nodemailer may report a 421 as a closed connection, without the code.
      if (!reply.startsWith('421')) t.equal(failure?.code, Number.parseInt(reply, 10))
    }
  })
}

t.test('the cause is a failed login only if the reply blames the credentials', async t => {
  const server = await startMockSmtpServer()
  t.teardown(() => server.stop())

  const cases: [SmtpStage, string, MailErrorCause][] = [
    ['MAIL', '530 5.7.0 Authentication Required', 'login-failed'],
    ['MAIL', '530 5.7.57 Client not authenticated to send mail', 'login-failed'],
    ['AUTH', '550 5.7.0 Authentication failed', 'login-failed'],
    ['AUTH', '501 5.7.0 Authentication failed', 'login-failed'],
    ['AUTH', '451 Authentication failed: Could not authenticate', 'login-failed'],
    ['MAIL', '530 5.7.0 Must issue a STARTTLS command first', 'message-rejected'],
    ['AUTH', '525 5.7.1 Unauthorized IP address', 'message-rejected'],
    ['AUTH', '550 Authentication failed: account suspended', 'message-rejected'],
    ['AUTH', '454 4.7.0 Too many login attempts', 'deferred'],
    ['AUTH', '454 4.7.0 Temporary authentication failure', 'deferred'],
    ['AUTH', '454 4.7.0 Authentication failed, try again later', 'deferred'],
  ]
  for (const [stage, reply, cause] of cases) {
    server.refusals = { [stage]: reply }

    // A transport keeps its connection, so only a new one signs in again.
    const transport = createSmtpTransport({ ...server.account, user: 'band', password: 'secret' })
    const sending = transport.sendMail({ from: server.account.from, to: 'buyer@example.org', text: 'Thanks' })
    t.equal(await sending.then(() => null, findMailErrorCause), cause, reply)
    transport.close()
  }
})

t.test("a malformed sender is the account's problem, and a malformed recipient only the email's", async t => {
  const server = await startMockSmtpServer()
  const transport = createSmtpTransport(server.account)
  t.teardown(() => {
    transport.close()
    server.stop()
  })

  const content = { subject: 'Confirmed', text: 'Thanks', html: '', images: [] }
  const send = ({ from = 'band@example.org', address = 'ann@example.org', contactEmail = 'help@example.org' }) => {
    const envelope = { id: 'a', to: { name: 'Ann', address }, content }
    const options = toMailOptions(envelope, { ...server.account, from }, { name: 'Band', contactEmail })
    return transport.sendMail(options).then(
      () => 'sent',
      error => classifySmtpError(error).reason,
    )
  }

  t.equal(await send({ from: 'mailto:band@example.org' }), 'sender-rejected')
  t.equal(await send({ address: 'mailto:ann@example.org' }), 'recipient-rejected')
  t.equal(await send({ contactEmail: 'mailto:help@example.org' }), 'sent')
})

t.test('a broken connection makes the server unreachable', async t => {
  t.hasStrict(classifySmtpError({ code: 'ESOCKET', command: 'CONN' }), { reason: 'unreachable' })
})

t.test("an account's failure pauses the queue, and only an email's own failure is final", async t => {
  const account = ['login-failed', 'sender-rejected', 'limit-reached', 'unreachable']
  const final = ['recipient-rejected', 'message-rejected']
  const failures = [...account, ...final, 'deferred'].map(reason => ({ reason: reason as EmailFailureReason }))
  const listReasons = (matches: typeof isAccountFailure) => failures.filter(matches).map(({ reason }) => reason)

  t.strictSame([listReasons(isAccountFailure), listReasons(isPermanentFailure)], [account, final])
  t.strictSame(
    ['EENVELOPE', 'EMESSAGE'].map(code => classifySmtpError({ code }).reason),
    final,
  )
})

// A transport connects only to send, so this contacts nobody.
t.test('mail to another computer needs TLS, with or without a login', async t => {
  const getOptions = (account: object) =>
    createSmtpTransport({ host: 'mail.invalid', from: 'band@example.org', ...account }).options

  t.hasStrict(getOptions({}), { port: 587, secure: false, requireTLS: true, auth: undefined, tls: undefined })
  t.hasStrict(getOptions({ port: 25, user: 'a', password: 'b' }), { requireTLS: true, auth: { user: 'a', pass: 'b' } })
  t.hasStrict(getOptions({ port: 465 }), { secure: true })
  t.hasStrict(getOptions({ port: 2465 }), { secure: true })
  for (const port of [443, 8465]) {
    t.hasStrict(getOptions({ host: 'mail-eu.SMTP2GO.com', port }), { secure: true })
    t.hasStrict(getOptions({ port }), { secure: false, requireTLS: true })
  }
  t.hasStrict(getOptions({ host: 'mail.smtp2go.com', port: 2525 }), { secure: false, requireTLS: true })
  t.hasStrict(getOptions({ host: 'localhost' }), { requireTLS: false, tls: { rejectUnauthorized: false } })
  t.hasStrict(getOptions({ host: 'localhost', port: 465 }), { secure: true, tls: undefined })
  t.hasStrict(getOptions({}), { disableFileAccess: true, disableUrlAccess: true })
  t.hasStrict(getOptions({}), { maxRequeues: 0, socketTimeout: 600_000 }, 'the transport never sends an email twice')
  t.hasStrict(getOptions({}), { pool: true, maxConnections: 3, connectionTimeout: 15_000, greetingTimeout: 15_000 })
})

t.test('replies go to the contact address, and only attempts of one email share a Message-ID', async t => {
  const content = { subject: 'Confirmed', text: 'Thanks', html: '', images: [] }
  const getOptions = (id: string, contactEmail: string | null = null) =>
    toMailOptions(
      { id, to: { name: 'Ann', address: 'ann@example.org' }, content },
      { host: '', from: 'band@example.org' },
      { name: 'Band', contactEmail },
    )

  t.hasStrict(getOptions('a', 'help@example.org'), {
    from: { address: 'band@example.org' },
    replyTo: { address: 'help@example.org' },
    headers: { 'Auto-Submitted': 'auto-generated' },
    messageId: getOptions('a').messageId,
  })
  t.hasStrict(getOptions('a').replyTo, { address: 'band@example.org' })
  t.not(getOptions('a').messageId, getOptions('b').messageId)
})
