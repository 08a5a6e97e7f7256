import { expect, it } from 'vitest'
import { type Handle, withAdapter } from '../../src/ui/collection-cache.ts'
import { changeJob, changeQueue, jobChangeIn, jobRows, queueChangeIn, queueOf } from '../../src/ui/jobs.ts'
import { mailsOn } from '../commands/coordination.ts'
import { simulate } from '../commands/simulated.ts'

it('lists a bounded number of jobs with bounded texts, or the one with an id', () =>
  simulate(async ({ node }) => {
    const mails = await mailsOn(await node('ann'))
    await mails.add('x'.repeat(50_000), { id: 'long' })
    const list = (query: string) => jobRows(mails as never, new URLSearchParams(query)).jobs
    expect(list('state=waiting&limit=1')).toMatchObject([{ id: 'new', data: '"to bob"' }])
    expect(list('state=failed&id=long').map(({ data }) => data.length)).toEqual([10_001])
    expect(list('id=lost')).toEqual([])
    for (const id of ['Mail-kim', 'mail']) await mails.add('x', { id })
    expect(list('id=mail').map(({ id }) => id)).toEqual(['mail', 'Mail-kim'])
  }))

it('does not change a job that has left the displayed state', () =>
  simulate(async ({ node }) => {
    const mails = await mailsOn(await node('ann'))
    const change = (action: string, id: string, state: string) => changeJob(mails as never, jobChangeIn({ group: '', action, id, state }))
    await expect(change('remove', 'sent', 'waiting')).rejects.toThrow('the job is now completed; nothing was changed')
    await expect(change('retry', 'new', 'waiting')).rejects.toThrow('has not failed')
    await expect(change('remove', 'lost', 'failed')).rejects.toThrow('no longer in the queue')
    expect(mails.counts).toMatchObject({ completed: 1, failed: 1, waiting: 1 })
  }))

it('removes the jobs that a confirmation has named, skips those that have changed, and counts both', () =>
  simulate(async ({ node }) => {
    const mails = await mailsOn(await node('ann'))
    for (const id of ['delayed', 'replaced', 'gone']) await mails.add('to eve', { id })
    const only = jobRows(mails as never, new URLSearchParams('state=waiting')).jobs.map((job) =>
      job.id === 'replaced' ? { ...job, stamp: 'of an earlier job' } : job,
    )
    for (const id of ['delayed', 'gone']) await mails.remove(id)
    await mails.add('later', { id: 'delayed', delay: '1h' })
    const remove = (named) => changeQueue(mails as never, queueChangeIn({ group: '', action: 'removeAll', state: 'waiting', only: named }))
    expect(await remove(only)).toEqual({ summary: 'removed 1 job, and skipped 3 jobs that had changed meanwhile' })
    expect([mails.counts.waiting, mails.get('replaced')?.state, mails.get('delayed')?.state]).toEqual([1, 'waiting', 'delayed'])
    expect(await remove(undefined)).toEqual({ summary: 'removed 1 job' })
  }))

it('refuses other actions, and collections of another kind', () => {
  const valid = { group: 'g', action: 'retry', id: 'a', state: 'failed' }
  for (const body of [null, { ...valid, action: 'close' }, { ...valid, id: 7 }, { ...valid, state: undefined }])
    expect(() => jobChangeIn(body)).toThrow('must have the form')
  for (const body of [
    null,
    { ...valid, action: 'close' },
    { group: 'g', action: 'removeAll' },
    { ...valid, action: 'removeAll', only: [null] },
  ])
    expect(() => queueChangeIn(body)).toThrow('must have the form')
  expect(() => queueOf({ kind: 'map', handle: {} as Handle })).toThrow('has no jobs')
  expect(() => withAdapter({ kind: 'locks', handle: {} as Handle })).toThrow('has no entries')
})
