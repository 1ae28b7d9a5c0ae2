/**
 * Saves each command's help in bin/help/, so that bin/bazaar can print it before anything is installed or built.
 *
 * `--check`: changes nothing, and fails if a file is out of date.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const launcher = join(import.meta.dirname, 'bazaar')
const directory = join(import.meta.dirname, 'help')

/** The subcommands with help of their own. The others share that of their command. */
const subcommands = ['deploy check', 'deploy units']

// Without a current build, the launcher would respond with the saved files.
if (spawnSync(launcher, ['install'], { stdio: 'inherit' }).status !== 0) process.exit(1)

// The help shows this variable as the default of --data.
delete process.env.BAZAAR_DATA

const overview = readFileSync(join(import.meta.dirname, 'help.txt'), 'utf8')
const commands = [...(overview.match(/(?<=^ {2})[a-z]+/gm) ?? []), ...subcommands].map(command => command.split(' '))
const helpByFile = new Map(
  commands.map(words => [`${words.join('.')}.txt`, execFileSync(launcher, [...words, '--help'], { encoding: 'utf8' })]),
)

mkdirSync(directory, { recursive: true })
const files = new Set([...helpByFile.keys(), ...readdirSync(directory)])
const staleFiles = [...files].filter(file => readSavedHelp(file) !== helpByFile.get(file))

if (!process.argv.includes('--check')) {
  for (const file of staleFiles) saveHelp(file, helpByFile.get(file))
} else if (staleFiles.length > 0) {
  console.error(`out of date in bin/help/: ${staleFiles.join(', ')}; run: npm run update-help`)
  process.exitCode = 1
}

/** @param {string} file */
function readSavedHelp(file) {
  const path = join(directory, file)
  return existsSync(path) ? readFileSync(path, 'utf8') : undefined
}

/**
 * @param {string} file
 * @param {string | undefined} text
 */
function saveHelp(file, text) {
  if (text === undefined) rmSync(join(directory, file))
  else writeFileSync(join(directory, file), text)
}
