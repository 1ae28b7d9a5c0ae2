import type { VoteRecord } from '@bazaar/contract'
import type { MemberId, Message, Raft } from '@bazaar/raft'

/** How many of the last answers to vote requests are kept in memory. */
const ballotsMax = 20

/** Records this replica's responses to vote requests, so that people can watch how an election went. */
export class VoteHistory {
  readonly #nameOf: (id: MemberId) => string
  #list: readonly VoteRecord[] = []

  constructor(nameOf: (id: MemberId) => string) {
    this.#nameOf = nameOf
  }

  /** This replica's recent responses to vote requests, oldest first. */
  get votes(): readonly VoteRecord[] {
    return this.#list
  }

  record(asked: Message, answers: readonly Message[], raft: Pick<Raft, 'isCandidateUpToDate'>): void {
    if (asked.type !== 'voteRequest' && asked.type !== 'preVoteRequest') return

    const isFirstRound = asked.type === 'preVoteRequest'
    const answer = answers.find(({ type }) => type === (isFirstRound ? 'preVoteResponse' : 'voteResponse'))
    const granted = answer !== undefined && 'granted' in answer && answer.granted
    const why = raft.isCandidateUpToDate(asked)
      ? isFirstRound || answer === undefined
        ? 'has a leader'
        : 'voted already'
      : 'lacks entries'
    const { term, from } = asked
    const ballot = { at: Date.now(), term, candidate: this.#nameOf(from), isFirstRound, granted }
    this.#list = [...this.#list, granted ? ballot : ({ ...ballot, why } as const)].slice(-ballotsMax)
  }
}
