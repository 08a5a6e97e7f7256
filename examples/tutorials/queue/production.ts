import { createNetwork, defineWorkQueue } from 'mosaik'

const Mails = defineWorkQueue<{ to: string }>(
  'mails',
  {},
  { rateLimit: { max: 100, per: '1s' }, concurrency: 20, failedRetention: { entries: 10_000, age: '14d' } },
)

await using network = await createNetwork('tutorial', { listen: [], logger: false }) // keep the logger in a real service
const mails = network.database('shop').writer(Mails)

const statuses = [429, 400] // what the mail server will answer
const worker = mails.work(
  (job) => {
    const status = statuses.shift()
    if (status === 429) throw job.postpone('100ms') // uses no attempt
    if (status === 400) throw job.fatal(`no such address: ${job.data.to}`)
  },
  {
    concurrency: 8,
    timeout: '1m',
    onFailure: (job, error, { isFinal }) => isFinal && console.log(`gave up in attempt ${job.attempt}: ${(error as Error).message}`),
  },
)

const { id } = await mails.add({ to: 'kim' })
await mails.result(id).catch(() => {})
await worker.close()
console.log('retried:', (await mails.retryAll()).result)

// Prints:
// gave up in attempt 1: no such address: kim
// retried: 1
