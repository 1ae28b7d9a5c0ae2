import { mkdirSync, readdirSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import { mockAwsUrl, stackBucket } from '../support/deploy/mock-aws-config.ts'
import type { MockEc2Instance } from '../support/deploy/mock-ec2-instance.ts'
import type { S3Server } from '../support/s3-server.ts'
import { waitFor } from '../support/wait.ts'

/** Requests a path of the shop as its owner. The other arguments are for curl. */
type RequestAsOwner = (path: string, ...args: string[]) => Promise<{ data }>

export const emptyBucket = 'empty-bucket'

/** The bucket and the metrics of a mock instance whose stack has backups. */
export class InstanceBackups {
  readonly #instance: MockEc2Instance
  readonly #request: RequestAsOwner
  readonly #bucketDirectory: string

  constructor(instance: MockEc2Instance, s3: S3Server, request: RequestAsOwner) {
    this.#instance = instance
    this.#request = request
    this.#bucketDirectory = join(s3.bucketDirectory, '..', stackBucket)
    for (const name of [stackBucket, emptyBucket]) mkdirSync(join(s3.bucketDirectory, '..', name))
  }

  async #getDestination() {
    const { data } = await this.#request('/backups')
    return data.destinations.find(({ source }) => source === 'option')
  }

  /** Waits until the bucket has a backup, and every change. */
  async waitUntilCurrent(): Promise<void> {
    await waitFor("the stack's bucket is current", async () => {
      const { lastSuccessAt, lastError, isRunning, lagSeconds } = await this.#getDestination()
      return lastSuccessAt !== null && lastError === null && !isRunning && lagSeconds === 0
    })
  }

  async #readLastReport() {
    return JSON.parse(await this.#instance.execInNetwork('curl', '-fsS', `${mockAwsUrl}/last-report`))
  }

  /** Runs the timer's service now, and returns the values that CloudWatch got. */
  async report(): Promise<Record<string, number>> {
    // The first command may only join a run that the timer has started earlier.
    for (const _ of ['join', 'run']) await this.#instance.exec('systemctl', 'start', 'bazaar-health.service')

    const { MetricData } = await this.#readLastReport()
    return Object.fromEntries(MetricData.map(({ MetricName, Value }) => [MetricName, Value]))
  }

  async testHealthyShop(t: Test): Promise<void> {
    const instance = this.#instance
    await this.waitUntilCurrent()
    t.equal(readdirSync(this.#bucketDirectory).filter(name => name.endsWith('.jsonl')).length, 1)
    t.equal(await instance.exec('find', '/var/lib/bazaar', '-name', 'backup-to.json'), '', "it isn't remembered")

    const { Namespace, MetricData } = await this.#readLastReport()
    t.equal(await instance.exec('systemctl', 'is-active', 'bazaar-health.timer'), 'active\n')
    t.strictSame([Namespace, MetricData[0].Dimensions], ['Bazaar', [{ Name: 'Bucket', Value: stackBucket }]])
    t.strictSame(await this.report(), { Ready: 1, BackedUp: 1 })

    const denyingUnits = await instance.exec('sh', '-c', 'grep -l IPAddressDeny /etc/systemd/system/bazaar-* || true')
    t.equal(denyingUnits, '', 'the frontend may reach the metadata service')
    t.match(
      await instance.exec('bazaar', 'restore', `s3://${stackBucket}`, '--data', '/root/trial'),
      /restored \d+ orders/,
    )
  }

  async testPausedShop(t: Test): Promise<void> {
    t.strictSame(await this.report(), { Ready: 1, BackedUp: 0 }, 'the shop is paused')

    await this.#request('/store', '-X', 'PUT', '-d', '{"oldIsGone":true}')
    await this.waitUntilCurrent()
    t.strictSame(await this.report(), { Ready: 1, BackedUp: 1 }, 'the shop is confirmed')
  }

  async testFailures(t: Test): Promise<void> {
    const instance = this.#instance

    await instance.exec('systemctl', 'stop', 'bazaar-frontend-1')
    t.strictSame(await this.report(), { Ready: 0, BackedUp: 0 }, 'the shop is down')
    t.match(await instance.exec('journalctl', '--no-pager', '-u', 'bazaar-health'), 'the shop is down: ')
    await instance.exec('systemctl', 'start', 'bazaar-frontend-1')
    await waitFor('the shop is up', async () => (await this.report()).Ready === 1)

    const startBackup = () => this.#request('/backups/run', '-X', 'POST')
    const hiddenDirectory = `${this.#bucketDirectory}-hidden`
    renameSync(this.#bucketDirectory, hiddenDirectory)
    await startBackup()
    await waitFor('the backup has failed', async () => (await this.#getDestination()).lastError)
    t.strictSame(await this.report(), { Ready: 1, BackedUp: 0 }, 'the bucket fails')

    renameSync(hiddenDirectory, this.#bucketDirectory)
    await startBackup()
    await this.waitUntilCurrent()
    t.strictSame(await this.report(), { Ready: 1, BackedUp: 1 }, 'the bucket works again')
  }
}
