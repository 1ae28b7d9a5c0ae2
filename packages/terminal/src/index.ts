/** What every `bazaar` command is built from: options, help, prompts, progress, signals, and the project's paths. */

export * from './atomic-output.ts'
export * from './child-process.ts'
export * from './command.ts'
export { isWithinEditDistance } from './edit-distance.ts'
export * from './format.ts'
export * from './help-table.ts'
export * from './options.ts'
export * from './progress-bar.ts'
export * from './project-root.ts'
export * from './prompt.ts'
export * from './signals.ts'
export * from './suggestion.ts'
