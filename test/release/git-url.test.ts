// The real package managers install this checkout from a Git URL, as docs/developers/client.md says.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { repoRoot, run } from '../support/exec.ts'
import { getPnpmSpecifier } from '../support/pnpm.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import { createUserClone } from '../support/user-clone.ts'

const { clone, env, shell } = await createUserClone()
await shell('git -c user.name=Test -c user.email=test@example.com commit --quiet --message First')
const url = `git+${pathToFileURL(clone)}`
const commit = (await shell('git rev-parse HEAD')).trim()

const [, entry] = /```yaml\n(.*?)```/s.exec(readFileSync(join(repoRoot, 'docs/developers/client.md'), 'utf8'))

// The options are meant for the user's project. The package can't be built without its development dependencies.
const installCommands = {
  npm: 'echo allow-git=all >> .npmrc && npm install --omit=dev',
  pnpm: `npx --yes ${getPnpmSpecifier(repoRoot)} install --prod --dir "$PWD"`,
}

for (const [name, install] of Object.entries(installCommands)) {
  t.test(`${name} builds the client and the command`, async t => {
    const project = createTempDirectory()
    const runInProject = (command: string) => run('sh', ['-c', command], { cwd: project, env })
    writeFileSync(join(project, 'package.json'), JSON.stringify({ dependencies: { '@bazaar/shop': url } }))
    writeFileSync(join(project, 'pnpm-workspace.yaml'), entry.replace('git+https://…#COMMIT', `${url}#${commit}`))
    await runInProject(install)

    t.equal(await runInProject(`node -p "typeof require('@bazaar/shop/client').BazaarClient"`), 'function\n')
    t.match(await runInProject('npx --no -- bazaar --version'), /^\d+\.\d+\.\d+\n$/)
  })
}
