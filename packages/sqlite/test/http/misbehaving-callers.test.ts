/** Callers that misbehave reach three replicas through a balancer that hides their disconnects, while the replicas stop and start. */
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { sqlHandler } from '../../src/http/index.ts'
import { type Pod, withPods } from '../sql/pods.ts'
import { batch, brief, execute, type Handler, post, token } from './support.ts'

type World = Parameters<Parameters<typeof withPods>[0]>[0]
/** Returns the brief results, or undefined for an HTTP status. */
type Connection = (...requests: object[]) => Promise<unknown[] | undefined>

const ROWS = 3
const ROUNDS = 3
const RECOVERY_MS = 15_000

const caller = fc.record({
  startMs: fc.nat(12_000),
  deadlineMs: fc.constantFrom(300, 2_000, 5_000, 5_000, 40_000),
  /** How many of its statements, from BEGIN to COMMIT, go into each request. */
  perRequest: fc.constantFrom(1, 1, 2, ROWS + 2),
  givesUpAfter: fc.option(fc.integer({ min: 1, max: ROWS + 1 }), { freq: 2 }),
  pauseMs: fc.constantFrom(0, 0, 0, 300, 8_000),
  hasLargeWrite: fc.constantFrom(false, false, false, true),
})
const stop = fc.record({ atMs: fc.nat(12_000), node: fc.nat(2), isKilled: fc.boolean(), downMs: fc.nat(4_000) })
const round = fc.record({ callers: fc.array(caller, { minLength: 1, maxLength: 24, size: 'max' }), stop: fc.option(stop, { freq: 3 }) })
type Planned<Arbitrary> = Arbitrary extends fc.Arbitrary<infer Value> ? Value : never

/** Takes the replicas that are up in turn. A request runs on after its caller has gone, and gets 502 if its replica ends. */
function balancerOf(pods: Pod[], { kill, restart, wait }: World) {
  const backendOf = ({ sql }: Pod) => ({ handler: sqlHandler(sql, { token }) as Handler, ended: Promise.withResolvers<undefined>() })
  const backends = new Map(pods.map((pod) => [pod, backendOf(pod)]))
  let turn = 0
  function connect(): Connection {
    let baton: string | null = null
    return async (...requests) => {
      const { handler, ended } = [...backends.values()][turn++ % backends.size]!
      const reply = await Promise.race([post(handler, { baton, requests }), ended.promise])
      baton = reply?.status === 200 ? reply.baton : null
      return reply?.status === 200 ? reply.results.map(brief) : undefined
    }
  }
  async function stopAndStart({ atMs, node, isKilled, downMs }: Planned<typeof stop>): Promise<void> {
    const pod = pods[node]!
    await wait(atMs)
    if (!isKilled) await Promise.all([pod.network.functions.drain?.(), wait(900)])
    backends.get(pod)?.ended.resolve(undefined)
    backends.delete(pod)
    if (isKilled) kill(pod)
    else await pod.network.close()
    await wait(downMs)
    await restart(pod)
    await pod.network.ready()
    backends.set(pod, backendOf(pod))
  }
  return { connect, stopAndStart }
}

const insert = (id: number, row: number) => `INSERT INTO t VALUES (${id}, ${row})`

/** The requests of each statement. A large write repeats a stored text beyond the limit of a batch. */
function statementsOf(id: number, hasLargeWrite: boolean): object[][] {
  const large = [
    { type: 'store_sql', sql_id: 1, sql: insert(id, 1).padEnd(2 ** 16) },
    batch(Array.from({ length: 1_025 }, () => ({ stmt: { sql_id: 1 } }))),
  ]
  const writes = Array.from({ length: ROWS }, (_, row) => (hasLargeWrite && row === 1 ? large : [execute(insert(id, row))]))
  return [[execute('BEGIN')], ...writes, [execute('COMMIT')]]
}

/** Never rolls back, and stops only at the error of BEGIN or an HTTP status. Returns whether its COMMIT was reported as done. */
async function misbehave(send: Connection, id: number, plan: Planned<typeof caller>, wait: World['wait']): Promise<boolean> {
  await wait(plan.startMs)
  const deadline = wait(plan.deadlineMs).then(() => undefined)
  const statements = statementsOf(id, plan.hasLargeWrite).slice(0, plan.givesUpAfter ?? undefined)
  for (let at = 0; ; at += plan.perRequest) {
    const results = await Promise.race([send(...statements.slice(at, at + plan.perRequest).flat()), deadline])
    if (results === undefined || (at === 0 && results[0] !== 'ok')) return false
    if (at + plan.perRequest >= statements.length) return plan.givesUpAfter === null && results.at(-1) === 'ok'
    if (at === 0 && (await Promise.race([wait(plan.pauseMs).then(() => true), deadline])) === undefined) return false
  }
}

/** Acts as Go's `database/sql` does on a pooled connection: it rolls back after any error but that of BEGIN. */
async function behave(send: Connection, id: number): Promise<boolean> {
  for (const [i, requests] of statementsOf(id, false).entries()) {
    const results = await send(...requests)
    if (results?.[0] === 'ok') continue
    if (i > 0) await send(execute('ROLLBACK'))
    return false
  }
  return true
}

async function play(seed: number, world: World): Promise<void> {
  const { wait } = world
  const now = () => world.world.clock.monotonic()
  const [a, b, c, judge] = (await world.start()) as [Pod, Pod, Pod, Pod]
  const { connect, stopAndStart } = balancerOf([a, b, c], world)
  await judge.sql.execute('CREATE TABLE t (id, row)')
  await wait(5_000)
  const pooled = connect()
  const reported: number[] = []
  let ids = 0
  async function run(transaction: (id: number) => Promise<boolean>): Promise<boolean> {
    const id = ++ids
    const isDone = await transaction(id)
    if (isDone) reported.push(id)
    return isDone
  }
  for (const plan of await fc.sample(round, { seed, numRuns: ROUNDS, plugins: [fc.unbiased()] })) {
    const faults = plan.callers.map((one) => run((id) => misbehave(connect(), id, one, wait)))
    let lastFault: number | undefined
    const ended = Promise.all([...faults, plan.stop && stopAndStart(plan.stop)]).then(() => (lastFault = now()))
    const isLate = () => lastFault !== undefined && now() - lastFault > RECOVERY_MS
    while (!((await run((id) => behave(pooled, id))) && lastFault !== undefined) && !isLate())
      await wait(lastFault === undefined ? 250 : 20)
    expect(now() - (await ended), 'the time from the last fault to a commit').toBeLessThanOrEqual(RECOVERY_MS)
  }
  await wait(40_000)
  const { rows } = await judge.sql.execute('SELECT id, group_concat(row ORDER BY row) AS stored FROM t GROUP BY id')
  expect(
    rows.filter(({ stored }) => stored !== '0,1,2'),
    'transactions that are stored in part',
  ).toEqual([])
  expect(rows.map(({ id }) => id)).toEqual(expect.arrayContaining(reported))
}

it.each(Array.from({ length: sized(2, 60) }, (_, i) => i + 1))(
  'transactions are stored whole or not at all, and commit within 15 s of the last fault (seed %d)',
  { tags: ['slow'] },
  (seed) => withPods((world) => play(seed, world), {}, seed),
)
