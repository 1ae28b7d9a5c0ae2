import { spawnSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { throwUnknownProcess } from './errors.ts'
import { ManagedProcess, type SupervisorNotice } from './managed-process.ts'
import { ProcessOutput } from './process-output.ts'
import { getServiceName, type ProcessSpec } from './topology.ts'

export interface SupervisorOptions {
  /** The absolute path of the data folder, which is the working directory of every process. */
  data: string
  isHealthy(name: string): Promise<boolean>
  onNotice(notice: SupervisorNotice): void
  onOutput?: (chunk: Buffer) => void
}

/** Starts and stops the processes of a shop, and restarts processes that die. */
export class Supervisor {
  readonly processes: readonly ManagedProcess[]
  readonly #logs: readonly ProcessOutput[]
  isStopping = false

  /** Opens the log files, but starts no process yet. */
  constructor(specs: readonly ProcessSpec[], { data, isHealthy, onNotice, onOutput }: SupervisorOptions) {
    const logs = join(data, 'logs')
    mkdirSync(logs, { recursive: true, mode: 0o700 })
    const runner = runnerOf(process.execPath)
    const env = inheritedEnv()
    this.#logs = specs.map(spec => new ProcessOutput(join(logs, `${spec.name}.log`), onOutput))
    this.processes = specs.map((spec, index) => {
      const log = this.#logs[index] as ProcessOutput
      return new ManagedProcess(spec, { data, runner, env, log, isHealthy, onNotice })
    })
  }

  find(name: string): ManagedProcess {
    const names = this.processes.map(process => process.name)
    return this.processes[names.indexOf(name)] ?? throwUnknownProcess(name, names)
  }

  start(): void {
    for (const process of this.processes) process.start()
  }

  /** Stops all processes. The front-end stops first, because it still needs the others to answer its last requests. */
  async stop(): Promise<void> {
    this.isStopping = true
    const isFrontend = (process: ManagedProcess) => getServiceName(process.name) === 'frontend'
    await Promise.all(this.processes.filter(isFrontend).map(process => process.stop()))
    await Promise.all(this.processes.map(process => process.stop()))
    for (const log of this.#logs) log.close()
  }

  forceStop(): void {
    for (const process of this.processes) process.forceStop()
  }
}

/**
 * The command that starts Node, wrapped in `setpriv --pdeathsig CONT` if available (util-linux 2.33). The kernel then resumes
 * a paused child when the supervisor dies, so that the child can exit instead of staying paused for ever.
 */
function runnerOf(node: string): readonly [string, ...string[]] {
  const wakeOnDeath = ['--pdeathsig', 'CONT', '--'] as const
  const works = spawnSync('setpriv', [...wakeOnDeath, 'true'], { stdio: 'ignore' }).status === 0
  return works ? ['setpriv', ...wakeOnDeath, node] : [node]
}

/**
 * The supervisor's environment without Bazaar's own variables, because `topology` sets these for each process. `NODE_OPTIONS` is
 * left out, too. With `--inspect` in it, all processes would open the same port for the debugger.
 */
function inheritedEnv(): NodeJS.ProcessEnv {
  // `BAZAAR_STRIPE_URL` is the one `BAZAAR_*` variable that is passed on: tests use it to select a fake Stripe server.
  const isOurs = (name: string) =>
    (name.startsWith('BAZAAR_') && name !== 'BAZAAR_STRIPE_URL') || name === 'ADMIN_TOKEN' || name === 'NODE_OPTIONS'
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !isOurs(name)))
}
