/** The words and colours for the states of groups, nodes and streams. */
import { isCritical, lacksVoter, urgentAdvice } from '../src/monitor/advice.ts'
import type { GroupState } from '../src/monitor/index.ts'
import { isDropping } from '../src/monitor/streams.ts'
import type { PageFunction, PageNode, PageStream } from '../src/ui/types.ts'

export type Tone = 'good' | 'warn' | 'bad' | 'quiet'

export interface Status {
  readonly tone: Tone
  readonly text: string
}

const HEALTH: Readonly<Record<GroupState['health'], Status>> = {
  ok: { tone: 'good', text: 'healthy' },
  'at-risk': { tone: 'warn', text: 'at risk' },
  full: { tone: 'bad', text: 'full' },
  failed: { tone: 'bad', text: 'failed' },
  unopened: { tone: 'warn', text: 'unopened' },
  stopped: { tone: 'bad', text: 'stopped' },
  unknown: { tone: 'quiet', text: 'unknown' },
}

/** Number of samples, of 2 s each, for which a stream still flows after its latest item. */
const FLOWING_SAMPLES = 3

export function groupStatus(group: GroupState | undefined): Status {
  if (group === undefined) return HEALTH.unknown
  const status = HEALTH[group.health]
  if (status.tone === 'bad') return status
  if (group.conflict !== undefined) return { tone: 'bad', text: 'in conflict' }
  if (group.rivals.length > 0) return { tone: 'bad', text: 'forked' }
  if (isCritical(group)) return { tone: 'bad', text: 'silent' }
  if (status.tone !== 'good') return status
  if (lacksVoter(group)) return { tone: 'warn', text: 'incomplete' }
  return urgentAdvice(group, 0).length > 0 ? { tone: 'warn', text: 'lagging' } : status
}

/** Says what is wrong with a function. Undefined if nothing is. */
export function troubleOfFunction({ handlers, isFailing }: PageFunction): string | undefined {
  if (handlers.length === 0) return 'no handler'
  return isFailing ? 'failing' : undefined
}

/** Whether a node is unreachable or does not answer. A node that refuses to report is up. */
export function isDown({ status, problem }: PageNode): boolean {
  return status === 'unreachable' || problem?.code === 'ERR_UNREACHABLE' || problem?.code === 'ERR_TIMEOUT'
}

/** Returns the producers or consumers whose nodes are up. */
export function runningAmong(ends: PageStream['producers'], nodes: readonly PageNode[]): PageStream['producers'] {
  const down = new Set(nodes.filter(isDown).map(({ peerId }) => peerId))
  return ends.filter(({ peerId }) => !down.has(peerId))
}

export function streamStatus(stream: PageStream, nodes: readonly PageNode[]): Status {
  const { producers, consumers, rate, trend } = stream
  if (runningAmong(producers, nodes).length === 0) return { tone: 'bad', text: 'no producers' }
  if (stream.loss === 'past') return { tone: 'warn', text: 'lost items' }
  if (isDropping(stream)) return { tone: 'bad', text: 'loses items' }
  if (rate === undefined) return { tone: 'quiet', text: 'unknown' }
  if (runningAmong(consumers, nodes).length === 0) return { tone: 'quiet', text: 'no consumers' }
  return rate.items > 0 || trend.slice(-FLOWING_SAMPLES).some((items) => items > 0)
    ? { tone: 'good', text: 'flows' }
    : { tone: 'quiet', text: 'idle' }
}
