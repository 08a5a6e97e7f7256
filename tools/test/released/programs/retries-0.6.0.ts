import { createNetwork, defineWorkQueue } from '@mosaik/node'

const Mails = defineWorkQueue<{ to: string }, string>('mails', {}, { attempts: 2, backoff: { initial: '50ms' } })

await using network = await createNetwork('tutorial', { listen: [], logger: false }) // hides the warning about the failed job
const mails = network.database('shop').writer(Mails)

let isServerUp = false
mails.work(({ data }) => {
  if (!isServerUp) throw new Error('the mail server is down')
  return `sent to ${data.to}`
})

const { id } = await mails.add({ to: 'kim' })
await mails.result(id).catch(() => {}) // rejects with ERR_JOB_FAILED after the last attempt
for (const job of mails.jobs('failed')) console.log(`failed ${job.attempt} times: ${job.error}`)

isServerUp = true
await mails.retry(id)
console.log(await mails.result(id))

await mails.schedule('digest', { cron: '0 7 * * *', timeZone: 'Europe/Berlin' }, { to: 'everyone' })
console.log('schedules:', ...mails.schedules.keys())
