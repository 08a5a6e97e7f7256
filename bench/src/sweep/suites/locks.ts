import { defineLocks, type HeldLock, type LocksWriter } from '@mosaik/node'
import { key } from '../inputs.ts'
import type { Rig } from '../rig.ts'
import type { Sheet, Suite } from '../sheet.ts'
import { atOnce } from '../work.ts'

export const LOCK_SUITES: readonly Suite[] = [{ name: 'locks', n: 1_000, of: 'requests', run: requests }]

async function requests(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const { db } = await rig.replica({ dataDir: rig.directory() })
  const locks = db.writer(defineLocks('locks'))
  const takeAndRelease = async (name: string): Promise<unknown> => await (await locks.acquire(name)).release()
  await takeAndRelease('warm')

  const held: HeldLock[] = []
  await sheet.calls('acquire of N locks', n, async (i) => held.push(await locks.acquire(key(i))), {
    redis: (i) => ['SET', key(i), 'me', 'NX', 'PX', 6_000],
  })
  await sheet.calls('acquire and release beside them', 500, (i) => takeAndRelease(`other ${i}`))
  await sheet.calls('tryAcquire of a held lock', 500, (i) => locks.tryAcquire(key(i)))
  await sheet.each('holders of one', (i) => locks.holders(key(i % n)).value)
  await sheet.calls('release', n, (i) => held[i]?.release())

  await sharedHolders(sheet, locks, n)
  await sheet.once('N / 10 waiters take turns', n / 10, () => atOnce(n / 10, () => takeAndRelease('one')))
}

async function sharedHolders(sheet: Sheet, locks: LocksWriter, n: number): Promise<void> {
  const { signal } = new AbortController()
  const held: HeldLock[] = []
  await sheet.once('N shared holders: acquire', n, () => atOnce(n, async () => held.push(await locks.acquire('file', { mode: 'shared' }))))
  await sheet.calls('N shared holders: tryAcquire', 500, () => locks.tryAcquire('file'))
  await sheet.once('N waiters with one signal: queueing', n, () =>
    atOnce(n, async () => held.push(await locks.acquire('file', { signal, mode: 'shared' }))),
  )
  await Promise.all(held.map((lock) => lock.release()))
}
