import type { ClassroomReplica, ClassroomState, VoteRecord } from '@bazaar/contract'
import { signal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { ApiRequestError, requestOnce } from '../shared/api.ts'
import { PlainButton } from '../shared/ui/components.tsx'
import { getDisplayTitle, getReplicaLetter } from './classroom-state.ts'

/** The detail view that the projector shows. A number is a step in the replay of the last leader election. */
export const projectorDetail = signal<'nothing' | 'orders' | number>('nothing')

type ReplicaCardsProps = Pick<ClassroomState, 'replicas' | 'leader'> & {
  children: (replica: ClassroomReplica) => ComponentChildren
}

export const ReplicaCards = ({ replicas, leader, children }: ReplicaCardsProps) => (
  <ol class="replicas">
    {replicas.map(replica => {
      const isLeader = replica.name === leader
      const letter = getReplicaLetter(replica.name)
      const upClass = isLeader ? 'leads' : ''
      return (
        <li key={replica.name} class={replica.isUp ? upClass : 'down'}>
          <b>{isLeader ? `${letter} leads` : letter}</b>
          {children(replica)}
        </li>
      )
    })}
  </ol>
)

/** Shows each replica's latest orders. Those that only the leader has are dimmed, because they aren't committed yet. */
export function ReplicaLogs({ state: { leader, replicas, recent } }: { state: ClassroomState }) {
  // An order is committed once two of the three replicas have it, so the second-highest count is the committed one.
  const orderCounts = replicas.map(({ orders }) => orders).sort((a, b) => b - a)
  const committedCount = orderCounts[1] ?? 0

  return (
    <>
      <h1>{replicas.length === 3 ? 'Three' : replicas.length} copies of the order log.</h1>
      <ReplicaCards replicas={replicas} leader={leader}>
        {({ orders }) => (
          <ol class="log">
            {recent
              .filter(({ number }) => number <= orders)
              .map(({ number, name }) => (
                <li key={number} class={number > committedCount ? 'written' : ''}>
                  {number} · {getDisplayTitle(name)}
                </li>
              ))}
          </ol>
        )}
      </ReplicaCards>
      <p>Faded orders are only on the leader so far. The rest are safe on a majority.</p>
      <div class="row">
        {electionSteps.value.length > 0 && (
          <PlainButton onClick={() => showProjectorDetail(0)} label="The last election" />
        )}
        <PlainButton onClick={() => showProjectorDetail('nothing')} label="Back" />
      </div>
    </>
  )
}

export function showProjectorDetail(detail: typeof projectorDetail.value): void {
  projectorDetail.value = detail
}

/** One step in the replay of an election. `captions` holds each replica's caption, such as "votes for A". */
type ElectionStep = { title: string; subtitle: string; captions: Readonly<Record<string, string>>; leader?: string }

const electionSteps = signal<readonly ElectionStep[]>([])

/** Loads how the replicas voted in the last election. A shop that stores its orders in a database has no votes. */
export async function loadLastElection(state: ClassroomState): Promise<void> {
  const result = await requestOnce('GET', '/page/votes')
  electionSteps.value = result instanceof ApiRequestError ? [] : buildElectionSteps(result.data, state)
}

type Ballot = VoteRecord & { voter: string }

/** Describes the last leader election step by step. Returns no steps unless the current leader won it. */
function buildElectionSteps(
  votesByReplica: Readonly<Record<string, readonly VoteRecord[]>>,
  { leader, replicas, faults }: ClassroomState,
): ElectionStep[] {
  const ballots = Object.entries(votesByReplica).flatMap(([voter, votes]) => votes.map(vote => ({ voter, ...vote })))
  const granted = ballots.filter(ballot => ballot.granted && !ballot.isFirstRound)
  const lastTerm = Math.max(0, ...granted.map(({ term }) => term))
  const winningVotes = granted.filter(({ term }) => term === lastTerm)

  const winner = winningVotes[0]?.candidate
  if (!winner || winner !== leader) return []

  const oldLeader = faults.find(fault => fault.wasLeader)?.name
  const rejections = ballots.filter(
    ballot => ballot.term === lastTerm && ballot.isFirstRound && ballot.why === 'lacks entries',
  )
  const letter = getReplicaLetter(winner)

  return [
    ...(oldLeader ? [describeLeaderLoss(oldLeader)] : []),
    ...rejections.map(describeRejection),
    {
      title: `${letter} asks: “Vote for me?”`,
      subtitle: `${letter} has every order that the others have.`,
      captions: buildCaptions(winner, winningVotes, `votes for ${letter}`),
    },
    {
      title: `${letter} leads, with ${winningVotes.length + 1} of ${replicas.length} votes.`,
      subtitle: 'Ordering resumes, and nothing was lost.',
      captions: {},
      leader: winner,
    },
  ]
}

const describeLeaderLoss = (oldLeader: string): ElectionStep => ({
  title: `${getReplicaLetter(oldLeader)} was killed.`,
  subtitle: 'There’s no leader, so new orders have to wait.',
  captions: {},
})

function describeRejection(ballot: Ballot): ElectionStep {
  const candidate = getReplicaLetter(ballot.candidate)
  const voter = getReplicaLetter(ballot.voter)
  return {
    title: `${candidate} asks: “Vote for me?” ${voter} says no.`,
    subtitle: `${candidate} is behind ${voter}, so electing it could lose an order.`,
    captions: buildCaptions(ballot.candidate, [ballot], 'votes no'),
  }
}

/** A candidate always votes for itself. Every other voter gets `voterCaption`. */
const buildCaptions = (
  candidate: string,
  ballots: readonly Ballot[],
  voterCaption: string,
): ElectionStep['captions'] => ({
  [candidate]: `votes for ${getReplicaLetter(candidate)}`,
  ...Object.fromEntries(ballots.map(({ voter }) => [voter, voterCaption])),
})

export function ElectionReplay({ state: { replicas }, stepIndex }: { state: ClassroomState; stepIndex: number }) {
  const step = electionSteps.value[stepIndex]
  if (step === undefined) return null

  const isLast = stepIndex === electionSteps.value.length - 1
  return (
    <>
      <div aria-live="polite">
        <h1>{step.title}</h1>
        <p>{step.subtitle}</p>
      </div>
      <ReplicaCards replicas={replicas} leader={step.leader ?? null}>
        {({ name }) => step.captions[name] ?? ''}
      </ReplicaCards>
      <div class="row">
        <PlainButton disabled={stepIndex === 0} onClick={() => showProjectorDetail(stepIndex - 1)} label="Back" />
        <PlainButton
          class="main"
          onClick={() => showProjectorDetail(isLast ? 'nothing' : stepIndex + 1)}
          label={isLast ? 'Done' : 'Next'}
        />
        <span>
          {stepIndex + 1} of {electionSteps.value.length}
        </span>
      </div>
    </>
  )
}
