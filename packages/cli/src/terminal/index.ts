/** Terminal helpers, exported for the packages that implement `bazaar bench`, `bazaar chaos` and `bazaar deploy`. */

export * from './child-process.ts'
export * from './command.ts'
export { isWithinEditDistance } from './edit-distance.ts'
export * from './format.ts'
export * from './options.ts'
export * from './progress-bar.ts'
export * from './project-root.ts'
export * from './prompt.ts'
export * from './signals.ts'
