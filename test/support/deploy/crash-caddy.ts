import type { Test } from 'tap'
import { waitFor } from '../wait.ts'

/** Kills a container's Caddy with SIGKILL, and waits until systemd has started another one. */
export async function crashCaddy(runAsRoot: (commandLine: string) => Promise<string>): Promise<void> {
  const readProperty = async (name: string) =>
    (await runAsRoot(`systemctl show --value --property=${name} caddy`)).trim()

  const killedPid = await readProperty('MainPID')
  if (killedPid === '0') throw new Error("Caddy isn't running")
  await runAsRoot(`kill -9 ${killedPid}`)

  await waitFor('Caddy has restarted', async () => {
    const pid = await readProperty('MainPID')
    return pid !== killedPid && pid !== '0' && (await readProperty('ActiveState')) === 'active'
  })
}

/** Stops a container's Caddy, and starts it again with the command that `bazaar status` prints. */
export async function followCaddyAdvice(
  t: Test,
  runAsRoot: (commandLine: string) => Promise<string>,
  readStatus: () => Promise<string>,
): Promise<void> {
  await runAsRoot('systemctl stop caddy')
  const advice = /^Caddy is down, so nobody can reach https:\S+; start it with: (.+)$/m.exec(await readStatus())?.[1]
  t.equal(advice, 'sudo systemctl start caddy')

  await runAsRoot(advice ?? 'systemctl start caddy')
  t.notMatch(await readStatus(), 'Caddy')
}
