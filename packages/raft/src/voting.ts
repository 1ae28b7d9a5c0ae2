import type { Member } from './member.ts'
import type { VoteRequest } from './types.ts'

/** Responds to a vote request, and returns whether it's granted (Raft paper, figure 2, "RequestVote RPC"; 5.4.1). */
export function handleVoteRequest(member: Member, request: VoteRequest): boolean {
  const { id, vote, voting, log, term } = member
  const isVoteAvailable = request.term === term && (vote === null || vote === request.from)
  const granted = voting && isVoteAvailable && log.isCandidateUpToDate(request.lastIndex, request.lastTerm)
  if (granted && vote === null) member.voteFor(request.from)
  member.send({ type: 'voteResponse', from: id, to: request.from, term, granted, lastIndex: log.lastIndex })

  return granted
}

/**
 * Tells the candidate whether it would get this member's vote, without casting the vote (Raft thesis, section 9.6).
 * `mustReject` forces a no, for example because this member still has a leader.
 */
export function handlePreVoteRequest(member: Member, request: VoteRequest, mustReject: boolean): void {
  const { id, voting, log } = member
  const isNewerTerm = request.term > member.term
  const granted = voting && !mustReject && isNewerTerm && log.isCandidateUpToDate(request.lastIndex, request.lastTerm)
  const term = granted ? request.term : member.term
  member.send({ type: 'preVoteResponse', from: id, to: request.from, term, granted, lastIndex: log.lastIndex })
}

export function quorumSize(memberCount: number): number {
  return Math.floor(memberCount / 2) + 1
}

/** The highest value that a majority has reached, given one value per member. For the log indexes [9, 7, 4] it is 7. */
export function quorumValue(values: readonly number[]): number {
  const size = quorumSize(values.length)
  let best = Number.NEGATIVE_INFINITY
  for (const candidate of values) {
    if (candidate <= best) continue

    let reachedCount = 0
    for (const value of values) {
      if (value >= candidate) reachedCount += 1
    }

    if (reachedCount >= size) best = candidate
  }

  return best
}
