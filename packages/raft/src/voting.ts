import type { Member } from './member.ts'
import type { VoteRequest } from './types.ts'

/** Answers a vote request, and returns whether it is granted (Raft paper, figure 2, "RequestVote RPC"; section 5.4.1). */
export function handleVoteRequest(member: Member, request: VoteRequest): boolean {
  const { id, vote, voting, log, term } = member
  const free = request.term === term && (vote === null || vote === request.from)
  const granted = voting && free && log.isCandidateUpToDate(request.lastIndex, request.lastTerm)
  if (granted && vote === null) member.voteFor(request.from)
  member.send({ type: 'voteResponse', from: id, to: request.from, term, granted, lastIndex: log.lastIndex })

  return granted
}

/**
 * Answers a pre-vote: says whether the candidate would get this member's vote, without giving the vote (Raft thesis, 9.6).
 * `settled` forces a no, for example because this member still has a leader.
 */
export function handlePreVoteRequest(member: Member, request: VoteRequest, settled: boolean): void {
  const { id, voting, log } = member
  const newer = request.term > member.term
  const granted = voting && !settled && newer && log.isCandidateUpToDate(request.lastIndex, request.lastTerm)
  const term = granted ? request.term : member.term
  member.send({ type: 'preVoteResponse', from: id, to: request.from, term, granted, lastIndex: log.lastIndex })
}

export function quorumSize(members: number): number {
  return Math.floor(members / 2) + 1
}

/** The highest value that a majority has reached, given one value per member. For the log indexes [9, 7, 4] it is 7. */
export function quorumValue(values: readonly number[]): number {
  const size = quorumSize(values.length)
  let best = Number.NEGATIVE_INFINITY
  for (const candidate of values) {
    if (candidate <= best) continue

    let reached = 0
    for (const value of values) {
      if (value >= candidate) reached += 1
    }

    if (reached >= size) best = candidate
  }

  return best
}
