import { execFileSync, spawnSync } from 'node:child_process'
import t from 'tap'
import { repositoryRoot } from './mock-aws.ts'

const linters = [
  { program: 'pyflakes3', options: [] },
  { program: 'pycodestyle', options: ['--max-line-length=120'] },
]

function listPythonFiles(): string[] {
  const output = execFileSync('git', ['ls-files', '-z', '*.py'], { cwd: repositoryRoot, encoding: 'utf8' })
  return output.split('\0').filter(path => path !== '')
}

for (const { program, options } of linters) {
  const isInstalled = spawnSync(program, ['--version']).error === undefined
  const skip = isInstalled ? false : `needs ${program} (apt-get install ${program})`

  t.test(`${program} accepts every Python file in the repository`, { skip }, async t => {
    const files = listPythonFiles()
    t.ok(files.length > 0, 'there are files to check')

    const result = spawnSync(program, [...options, ...files], { cwd: repositoryRoot, encoding: 'utf8' })
    t.equal(result.stdout + result.stderr, '')
    t.equal(result.status, 0)
  })
}
