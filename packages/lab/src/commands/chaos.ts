import { defineCommand, exitCodes } from '@bazaar/terminal'
import { writeLabReport } from '../bench/report.ts'
import { chaosArguments, parseChaosOptions } from '../chaos/chaos-options.ts'
import { buildChaosReport } from '../chaos/chaos-report.ts'
import { runChaos } from '../chaos/run-chaos.ts'

export const chaosCommand = defineCommand({
  meta: {
    name: 'chaos',
    description: "Kills and pauses a test shop's processes while clients place orders,\nthen verifies every order.",
  },
  args: chaosArguments,
  run: async ({ args }) => {
    const options = parseChaosOptions(args)
    const result = await runChaos(options)
    const passed = await writeLabReport(buildChaosReport(result), options)
    process.exitCode = passed ? exitCodes.ok : exitCodes.failed
  },
})
