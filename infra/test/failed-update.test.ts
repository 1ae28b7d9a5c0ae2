import t from 'tap'
import { FakeAccount } from './fake-account.ts'

const previousCommit = 'a'.repeat(40)
const newCommit = 'b'.repeat(40)
const subject = 'the previous commit aaaaaaaaaaaa'
const statusAdvice = 'check the shop with bazaar deploy status --region us-east-1 --stack Bazaar'

/** Returns an account whose CDK fails, and leaves the stack in this state, or unreadable with this error. */
function createAccount(outcome: string | Error, commitAfterward = previousCommit): FakeAccount {
  const account = new FakeAccount()
  const commitTag = { Key: 'bazaar:commit', Value: previousCommit }
  account.addStack().Tags.push(commitTag)

  account.responses.cdk = () => {
    account.responses.DescribeStacks = outcome instanceof Error ? outcome : { Stacks: [{ StackStatus: outcome }] }
    commitTag.Value = commitAfterward
    return 1
  }
  return account
}

/** Returns the exit code, and the errors about the previous commit. */
async function update(account: FakeAccount): Promise<(number | string)[]> {
  const exitCode = await account.run('update', newCommit)
  return [exitCode, ...(account.output.match(/(?<=^bazaar: ).*previous commit.*/gm) ?? [])]
}

t.test('after a rollback, a ready shop is not taken as proof that the previous commit is running', async t => {
  const account = createAccount('UPDATE_ROLLBACK_COMPLETE')
  t.strictSame(await update(account), [
    1,
    `${subject} is deployed again, and the shop is ready, but it may still be running the failed update, and restart once more: in a few minutes, ${statusAdvice}`,
  ])
  t.match(account.requests.bazaar, / deploy check --url http:\/\/192\.0\.2\.7 --wait 180s$/)

  const closed = createAccount('UPDATE_ROLLBACK_COMPLETE')
  closed.responses.bazaar = 1
  t.strictSame(await update(closed), [1, `${subject} is deployed again, but the shop isn't ready: ${statusAdvice}`])
})

t.test("a rollback that has failed or hasn't finished is reported as such", async t => {
  t.strictSame(await update(createAccount('UPDATE_ROLLBACK_FAILED')), [
    1,
    `${subject} may not be back, because Bazaar is UPDATE_ROLLBACK_FAILED: repair it in the CloudFormation console`,
  ])
  t.strictSame(await update(createAccount('UPDATE_IN_PROGRESS')), [
    1,
    `${subject} may not be back, because Bazaar is UPDATE_IN_PROGRESS: wait until that has finished, and ${statusAdvice}`,
  ])
})

t.test('an update that has completed without the CDK is not taken for a rollback', async t => {
  t.strictSame(await update(createAccount('UPDATE_COMPLETE', newCommit)), [
    1,
    `${subject} is not back, because CloudFormation has deployed bbbbbbbbbbbb: ${statusAdvice}`,
  ])
})

t.test("nothing is claimed if the stack can't be read", async t => {
  t.strictSame(await update(createAccount(new Error('expired'))), [
    1,
    `can't tell whether ${subject} is back (expired): ${statusAdvice}`,
  ])
})

t.test("a completed update whose shop isn't ready says how to return to the previous commit", async t => {
  const account = createAccount('UPDATE_COMPLETE')
  Object.assign(account.responses, { cdk: 0, bazaar: 1 })
  t.strictSame(await update(account), [
    1,
    `the shop isn't ready, and the previous commit is not back: to return to it, run bazaar deploy update ${previousCommit} --region us-east-1 --stack Bazaar`,
  ])
})

t.test('a failed first deployment has no previous commit to report', async t => {
  const account = new FakeAccount()
  account.responses.cdk = 1
  t.equal(await account.run(), 1)
  t.notMatch(account.output, 'previous commit')
})
