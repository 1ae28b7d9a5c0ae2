import type { VoteRecord } from '@bazaar/contract'
import type { MemberId, Message, Raft } from '@bazaar/raft'

/** How many recent responses to vote requests are kept in memory. */
const maxRecordedVotes = 20

/** Records this replica's responses to vote requests, so that people can watch how an election went. */
export class VoteHistory {
  readonly #getMemberName: (id: MemberId) => string
  #votes: readonly VoteRecord[] = []

  constructor(getMemberName: (id: MemberId) => string) {
    this.#getMemberName = getMemberName
  }

  /** This replica's recent responses to vote requests, oldest first. */
  get votes(): readonly VoteRecord[] {
    return this.#votes
  }

  /** If `request` is a vote request, records how this replica responded. `sent` is what Raft sent in reaction to it. */
  record(request: Message, sent: readonly Message[], raft: Pick<Raft, 'isCandidateUpToDate'>): void {
    if (request.type !== 'voteRequest' && request.type !== 'preVoteRequest') return

    const isPreVote = request.type === 'preVoteRequest'
    const responseType = isPreVote ? 'preVoteResponse' : 'voteResponse'
    const response = sent.find(({ type }) => type === responseType)
    const granted = response !== undefined && 'granted' in response && response.granted

    const candidate = this.#getMemberName(request.from)
    let vote: VoteRecord = { at: Date.now(), term: request.term, candidate, isFirstRound: isPreVote, granted }
    if (!granted) vote = { ...vote, why: getRejectionReason(request, response, raft.isCandidateUpToDate(request)) }

    this.#votes = [...this.#votes, vote].slice(-maxRecordedVotes)
  }
}

function getRejectionReason(request: Message, response: Message | undefined, isCandidateUpToDate: boolean) {
  if (!isCandidateUpToDate) return 'lacks entries'
  // A replica that still hears from its leader rejects pre-votes and ignores vote requests.
  if (request.type === 'preVoteRequest' || response === undefined) return 'has a leader'
  return 'voted already'
}
