/** Fills three replicas under a memory cap. README.md describes the steps. */
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { mib, startReplica } from './service.ts'

const CAP = 512 * 2 ** 20
const NAMES = ['a', 'b', 'c']

/** Returns the options that put a replica under the cap. */
function capped(name) {
  try {
    const [, own] = /:memory:(.*)/.exec(readFileSync('/proc/self/cgroup', 'utf8'))
    const group = `/sys/fs/cgroup/memory${own}/mosaik-${process.pid}-${name}`
    mkdirSync(group)
    process.on('exit', () => {
      // A killed process takes a moment to leave its group.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300)
      rmdirSync(group)
    })
    writeFileSync(`${group}/memory.limit_in_bytes`, `${CAP}`)
    return { wrapper: ['sh', '-c', 'echo $$ > "$0" && exec "$@"', `${group}/cgroup.procs`] }
  } catch (error) {
    console.log(`${name} has no cgroup, so its resident size is checked: ${error.message}`)
    return { memoryLimit: '96MiB', flags: [`--max-old-space-size=${mib(CAP / 2)}`] }
  }
}

const caps = NAMES.map(capped)
const all = []
let highest = 0
async function check(step) {
  const samples = await Promise.all(all.map((each) => each.call('sample')))
  console.log(`${step}: resident ${samples.map(({ rss }) => mib(rss))} MiB, peaks ${samples.map(({ peak }) => mib(peak))} MiB`)
  highest = Math.max(highest, ...samples.map(({ peak }) => peak))
  assert.ok(caps[0].wrapper !== undefined || highest < CAP)
}

for (const [n, name] of NAMES.entries()) all.push(await startReplica(name, caps[n]))
for (const each of all) await each.call('ready')
assert.equal(await all[0].call('fill', 500_000), 'ERR_FULL')
const count = await all[0].call('intact')
assert.ok(count > 90_000)
await check(`full at ${count} orders`)

for (const [n, name] of NAMES.entries()) {
  await all[n].stop()
  if (name === 'b') rmSync(all[n].dataDir, { recursive: true })
  if (name === 'c') assert.equal(await all[0].call('fill', count), 'written')
  all[n] = await startReplica(name, caps[n])
  await all[n].call('ready')
  assert.equal(await all[n].call('intact'), count)
  await check(`${name} has restarted`)
}

await all[1].call('remove', 20_000)
// The other voters announce their room a moment after the removal.
for (let tries = 0; (await all[1].call('fill', 10_000)) !== 'written'; await delay(50)) assert.ok(++tries < 100)
assert.equal(await all[2].call('intact'), 10_000)
await check('written after a removal')
await Promise.all(all.map((each) => each.stop()))

const large = await startReplica('large', { replicas: 1, dataDir: false, memoryLimit: '3GB' })
assert.equal(await large.call('fill', 2_000_000), 'written')
assert.equal(await large.call('intact'), 2_000_000)
const { heapUsed, rss } = await large.call('sample')
await large.stop()
console.log(`held ${count} orders within ${mib(highest)} MiB, and 2 GB in ${mib(rss)} MiB with ${mib(heapUsed)} MiB of heap`)
