import type { ClassroomReplica, ClassroomState, VoteRecord } from '@bazaar/contract'
import { signal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { ApiRequestError, requestOnce } from '../shared/api.ts'
import { Button } from '../shared/ui/components.tsx'
import { getDisplayTitle, getReplicaLetter } from './classroom-state.ts'

/** Which detail view the classroom demo shows on the projector. A number is a step in the replay of the last leader election. */
export const projectorDetail = signal<'nothing' | 'orders' | number>('nothing')

type ReplicasProps = Pick<ClassroomState, 'replicas' | 'leader'> & {
  children: (replica: ClassroomReplica) => ComponentChildren
}

export const ReplicaCards = ({ replicas, leader, children }: ReplicasProps) => (
  <ol class="replicas">
    {replicas.map(replica => {
      const leads = replica.name === leader
      return (
        <li key={replica.name} class={replica.isUp ? (leads ? 'leads' : '') : 'down'}>
          <b>{leads ? `${getReplicaLetter(replica.name)} leads` : getReplicaLetter(replica.name)}</b>
          {children(replica)}
        </li>
      )
    })}
  </ol>
)

/** Shows the last orders of each replica. Orders that only the leader has are pale, because they are not safe yet. */
export function ReplicaLogs({ state: { leader, replicas, recent } }: { state: ClassroomState }) {
  const [, safe = 0] = replicas.map(({ orders }) => orders).sort((one, other) => other - one)
  return (
    <>
      <h1>{replicas.length === 3 ? 'Three' : replicas.length} lists, all the same.</h1>
      <ReplicaCards replicas={replicas} leader={leader}>
        {({ orders }) => (
          <ol class="log">
            {recent
              .filter(({ number }) => number <= orders)
              .map(({ number, name }) => (
                <li key={number} class={number > safe ? 'written' : ''}>
                  {number} · {getDisplayTitle(name)}
                </li>
              ))}
          </ol>
        )}
      </ReplicaCards>
      <p>Pale: only the leader has it yet. Full: it is safe, two of three have it.</p>
      <div class="row">
        {steps.value.length > 0 && <Button onClick={() => showProjectorDetail(0)} label="The last election" />}
        <Button onClick={() => showProjectorDetail('nothing')} label="Back" />
      </div>
    </>
  )
}

export function showProjectorDetail(what: typeof projectorDetail.value): void {
  projectorDetail.value = what
}

/** One displayed step of a leader election. `said` maps a replica's name to its caption, such as “votes for A”. */
type Step = { head: string; why: string; said: Readonly<Record<string, string>>; leader?: string }

const steps = signal<readonly Step[]>([])

/** Reads how the replicas voted in the last election. A shop that keeps its orders in a database has no votes. */
export async function loadLastElection(state: ClassroomState): Promise<void> {
  const answer = await requestOnce<{ data: Record<string, VoteRecord[]> }>('GET', '/page/votes')
  steps.value = answer instanceof ApiRequestError ? [] : stepsOf(answer.data, state)
}

/** Describes the last leader election step by step, for students. Returns no steps unless the current leader won it. */
function stepsOf(
  ballots: Readonly<Record<string, readonly VoteRecord[]>>,
  { leader, replicas, faults }: ClassroomState,
): Step[] {
  const all = Object.entries(ballots).flatMap(([voter, list]) => list.map(ballot => ({ voter, ...ballot })))
  const votes = all.filter(({ granted, isFirstRound }) => granted && !isFirstRound)
  const term = Math.max(0, ...votes.map(({ term }) => term))
  const given = votes.filter(ballot => ballot.term === term)
  const [{ candidate = '' } = {}] = given
  if (candidate === '' || candidate !== leader) return []

  const refused = all.filter(ballot => ballot.term === term && ballot.isFirstRound && ballot.why === 'lacks entries')
  const dead = faults.find(fault => fault.wasLeader)?.name

  const asks = (who: string, voters: readonly { voter: string }[], word: string) => ({
    [who]: `votes for ${getReplicaLetter(who)}`,
    ...Object.fromEntries(voters.map(({ voter }) => [voter, word])),
  })

  const winner = getReplicaLetter(candidate)
  return [
    ...(dead
      ? [{ head: `${getReplicaLetter(dead)} was killed.`, why: 'Nobody leads, so new orders wait.', said: {} }]
      : []),
    ...refused.map(ballot => ({
      head: `${getReplicaLetter(ballot.candidate)} asks: “Vote for me?” ${getReplicaLetter(ballot.voter)} says no.`,
      why: `${getReplicaLetter(ballot.candidate)} does not have all that ${getReplicaLetter(ballot.voter)} has: an order could get lost.`,
      said: asks(ballot.candidate, [ballot], 'no vote'),
    })),
    {
      head: `${winner} asks: “Vote for me?”`,
      why: `${winner} has all that the others have.`,
      said: asks(candidate, given, `votes for ${winner}`),
    },
    {
      head: `${winner} leads, with ${given.length + 1} of ${replicas.length} votes.`,
      why: 'New orders go on. Nothing is lost.',
      said: {},
      leader: candidate,
    },
  ]
}

export function ElectionReplay({ state: { replicas }, stepIndex }: { state: ClassroomState; stepIndex: number }) {
  const step = steps.value[stepIndex]
  if (step === undefined) return null

  const isLast = stepIndex === steps.value.length - 1
  return (
    <>
      <div aria-live="polite">
        <h1>{step.head}</h1>
        <p>{step.why}</p>
      </div>
      <ReplicaCards replicas={replicas} leader={step.leader ?? null}>
        {({ name }) => step.said[name] ?? ''}
      </ReplicaCards>
      <div class="row">
        <Button disabled={stepIndex === 0} onClick={() => showProjectorDetail(stepIndex - 1)} label="Back" />
        <Button
          class="main"
          onClick={() => showProjectorDetail(isLast ? 'nothing' : stepIndex + 1)}
          label={isLast ? 'Done' : 'Next'}
        />
        <span>
          {stepIndex + 1} of {steps.value.length}
        </span>
      </div>
    </>
  )
}
