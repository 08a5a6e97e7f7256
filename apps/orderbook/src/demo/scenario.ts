import type { Child, ChildEvent } from './child.ts'
import type { DemoCluster } from './cluster.ts'
import { failedChecks, type FinalEvents, number, type Sums, sumsOf } from './summary.ts'

export interface ScenarioOptions {
  /** Number of instructions (orders and cancels) that each of the two traders sends. */
  readonly count: number
  /** Instructions per second of each trader. */
  readonly rate: number
  readonly seed: string
}

/** The result of the demo. */
export interface Result {
  readonly sums: Sums
  /** Descriptions of the checks that failed. Empty if all passed. */
  readonly broken: readonly string[]
  /**
   * Failover times, in ms since the leader was killed. `leader` is the time until a new leader was elected. `fills` is
   * the time until the next trade was seen.
   */
  readonly failover: { readonly leader: number; readonly fills: number }
  /**
   * Instructions (orders and cancels) processed per second, measured from the first instruction until all were
   * acknowledged. This period includes the failover.
   */
  readonly throughput: number
}

const PAUSE_MS = 1_000
/**
 * Maximum fraction of its orders that a trader sends before the demo kills the leader. The trader sends the rest
 * afterwards. Without this limit, a trader on a busy machine might finish all its orders before the failover.
 */
const EARLY_SHARE = 0.7

/**
 * Runs three matchers, two traders and an observer. Pauses a follower, kills the leader, adds a new matcher, and
 * finally checks the totals.
 */
export async function runScenario(cluster: DemoCluster, { count, rate, seed }: ScenarioOptions): Promise<Result> {
  cluster.say(`bootstrap listens at ${await cluster.bootstrap()}`)
  for (const i of [1, 2, 3]) cluster.startMatcher(i, '--check')
  const observer = cluster.start('observer', 'observer')
  const flags = ['--count', String(count), '--rate', String(rate), '--seed', seed, '--hold-after', String(Math.ceil(count * EARLY_SHARE))]
  const traders = ['ann', 'bob'].map((name) => cluster.start(`trader ${name}`, 'trader', '--name', name, ...flags))
  const isReady = (): boolean =>
    cluster.leader !== undefined &&
    cluster.matchers.every(({ lastEvent }) => number(lastEvent('status'), 'voters') === 3) &&
    observer.lastEvent('status')['leader'] !== undefined
  cluster.say('waiting for 3 matchers and an observer to start, find each other and elect a leader')
  cluster.say(`3 matchers and an observer are one group after ${await cluster.until('3 voters with a leader', isReady)} ms`)
  const all = count * traders.length
  const taken = (): number => Math.max(...cluster.matchers.map(({ lastEvent }) => number(lastEvent('status'), 'instructions')))
  const reach = (share: number): Promise<number> => cluster.until(`${share * 100} % of the instructions`, () => taken() >= all * share)

  await reach(0.1)
  await pauseFollower(cluster)
  await reach(0.3)
  const failover = await killLeader(cluster, observer, traders, all)
  await join(cluster, taken)

  const hasAll = (): boolean => traders.every(({ lastEvent }) => number(lastEvent('totals'), 'acknowledged') > 0)
  await cluster.until('all instructions to be acknowledged', hasAll)
  const throughput = Math.round(all / Math.max(...traders.map(({ lastEvent }) => number(lastEvent('totals'), 'seconds'))))
  cluster.say(`all ${all} instructions are acknowledged`)
  const outcome = await settled(cluster, traders, observer, all)
  await cluster.leave()
  const badly = cluster.children.filter(({ state }) => state === 'failed').map(({ name }) => `${name} did not exit cleanly`)
  return { sums: sumsOf(outcome), broken: [...failedChecks(outcome), ...badly], failover, throughput }
}

async function leaderOf(cluster: DemoCluster): Promise<Child> {
  let leader: Child | undefined
  await cluster.until('a leader', () => (leader = cluster.leader) !== undefined)
  return leader as unknown as Child
}

async function killLeader(cluster: DemoCluster, observer: Child, traders: readonly Child[], all: number): Promise<Result['failover']> {
  const leader = await leaderOf(cluster)
  const seen = (): number => number(observer.lastEvent('status'), 'fills')
  const term = number(leader.lastEvent('status'), 'term')
  await leader.kill()
  const killedAt = performance.now()
  cluster.say(`killed ${leader.name} (pid ${leader.pid}), the leader, with SIGKILL`)
  const isLed = (): boolean => cluster.matchers.some(({ lastEvent }) => number(lastEvent('leading'), 'term') > term)
  await cluster.until('another leader', isLed)
  const led = Math.round(performance.now() - killedAt)
  const before = seen()
  for (const trader of traders) trader.release()
  const isLast = ({ lastEvent }: Child): boolean =>
    number(lastEvent('state'), 'instructions') === all && number(lastEvent('state'), 'fills') === before
  await cluster.until('the next fills', () => seen() > before || cluster.matchers.some(isLast))
  if (seen() === before) throw new Error('no order was filled after the leader was killed; pass a higher --count')
  const fills = Math.round(performance.now() - killedAt)
  cluster.say(`another matcher leads after ${led} ms, the next fills are seen after ${fills} ms`)
  return { leader: led, fills }
}

/** Suspends one follower for a second. The other two voters are a majority, so the market continues. */
async function pauseFollower(cluster: DemoCluster): Promise<void> {
  const leader = await leaderOf(cluster)
  const follower = cluster.matchers.find((matcher) => matcher !== leader) as Child
  follower.pause()
  cluster.say(`stopped ${follower.name}, a follower, with SIGSTOP`)
  const until = performance.now() + PAUSE_MS
  await cluster.until('a moment to pass', () => performance.now() >= until)
  follower.resume()
  cluster.say(`${follower.name} continues`)
}

async function join(cluster: DemoCluster, taken: () => number): Promise<void> {
  const matcher = cluster.startMatcher(4, '--check')
  const goal = taken()
  const ms = await cluster.until('matcher-4 to catch up', () => number(matcher.lastEvent('status'), 'instructions') >= goal)
  cluster.say(`matcher-4 has joined and caught up with ${goal} instructions after ${ms} ms`)
}

/**
 * Waits until all matchers and the observer report the same totals, and returns their final events. A timeout is not an
 * error here. The events are still returned, so that the final consistency checks can show what differs.
 */
async function settled(cluster: DemoCluster, traders: readonly Child[], observer: Child, all: number): Promise<FinalEvents> {
  const outcome = (): FinalEvents => ({
    traders: traders.map(({ lastEvent }) => lastEvent('totals')),
    matchers: cluster.matchers.map(({ lastEvent }) => lastEvent('state')),
    observer: observer.lastEvent('status'),
  })
  const isWhole = (): boolean => {
    const { matchers, observer } = outcome()
    const have = (state: ChildEvent): boolean =>
      number(state, 'instructions') === all && number(state, 'fills') === number(observer, 'fills')
    return matchers.every((state) => have(state) && state['digest'] === matchers[0]?.['digest'])
  }
  try {
    await cluster.until('all matchers and the observer to report the same totals', isWhole)
  } catch (error) {
    cluster.say(error instanceof Error ? error.message : String(error))
  }
  return outcome()
}
