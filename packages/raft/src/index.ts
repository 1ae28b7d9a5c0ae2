export { Raft } from './raft.ts'
export type * from './types.ts'
export { CommitConflictError, unknownVote } from './types.ts'
