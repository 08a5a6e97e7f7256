import { createNetwork, defineMap, defineWorkQueue } from 'mosaik'

await using network = await createNetwork('tutorial', { listen: [], logger: false }) // hides the warning about the failure
const db = network.database('shop')
const imports = db.writer(defineWorkQueue<{ pages: number }>('imports'))
const nextPage = db.writer(defineMap<string, number>('next-page'))

imports.work(async (job) => {
  for (let page = nextPage.get(job.id) ?? 1; page <= job.data.pages; page++) {
    job.signal.throwIfAborted()
    if (page === 3 && job.attempt === 1) throw new Error('this stands for a crash')
    console.log(`attempt ${job.attempt} imports page ${page}`)
    await nextPage.set(job.id, page + 1, { ttl: '7d', signal: job.signal })
    job.progress(page / job.data.pages)
  }
})

const { id } = await imports.add({ pages: 3 })
await imports.result(id)
