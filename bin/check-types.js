/** `npm run typecheck` runs this file. It checks the same projects as `bazaar test`. */
import { join } from 'node:path'
import { runProgram } from '@bazaar/terminal'
import { infraLeftOutNotice, listTypeProjects } from '../packages/cli/src/testing/static-checks.ts'

const root = join(import.meta.dirname, '..')
const projects = listTypeProjects(root)

process.exitCode = await runProgram('tsc', ['--build', ...projects.map(project => join(root, project))])
if (!projects.includes('infra')) console.log(infraLeftOutNotice)
