/**
 * Merges a Map of a million entries into a lineage of three processes that takes writes meanwhile, and fails if that costs an election.
 * `--entries N` sets another size. The simulator cannot show this, since computing takes no simulated time.
 */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { parseArgs } from 'node:util'
import type { Requests } from './member.ts'

const entries = Number(parseArgs({ options: { entries: { type: 'string', default: '1000000' } } }).values.entries)

async function start() {
  const child = fork(new URL('member.ts', import.meta.url))
  child.on('exit', (code) => {
    throw new Error(`a member ended with the code ${code}`)
  })
  await once(child, 'message')
  return async <Name extends keyof Requests>(name: Name, ...args: Parameters<Requests[Name]>) => {
    child.send([name, ...args])
    const [[result]] = (await once(child, 'message')) as [[Awaited<ReturnType<Requests[Name]>>]]
    return result
  }
}

const [incoming, ...continuing] = await Promise.all([start(), start(), start(), start()])
const [first] = continuing
const address = await first('address')
for (const member of continuing.slice(1)) await member('dial', address)
await Promise.all([incoming('open', 1), ...continuing.map((member) => member('open', 3))])
// The lineage with more commands continues.
await Promise.all([incoming('fill', 'incoming', entries), first('fill', 'own', entries + 100_000)])

const before = await first('term')
const startedAt = performance.now()
await incoming('dial', address)
const pauses = await Promise.all(continuing.map((member) => member('writeUntil', 2 * entries + 100_000)))
const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`
const after = await Promise.all(continuing.map((member) => member('term')))
const isStable = after.every((term) => term === before)
const figures = `in ${seconds(performance.now() - startedAt)}; writes paused for at most ${seconds(Math.max(...pauses))}`
console.log(
  `merged ${entries} entries ${figures}; ${isStable ? 'no election' : `lineage and term were ${before}, and are ${after.join(', ')}`}`,
)
process.exit(isStable ? 0 : 1)
