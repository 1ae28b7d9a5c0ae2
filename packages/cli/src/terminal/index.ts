/** Terminal helpers, exported for the packages that implement `bazaar bench`, `bazaar chaos` and `bazaar deploy`. */
export * from '../root.ts'
export * from './child-process.ts'
export * from './command.ts'
export * from './format.ts'
export * from './interruption.ts'
export * from './option-values.ts'
export * from './progress-bar.ts'
export * from './question.ts'
