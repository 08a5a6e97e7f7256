import { Queue } from 'bullmq'

/** Adds one job and ends. */
export async function run({ port }: { port: number }): Promise<void> {
  const queue = new Queue<string>('mails', { connection: { host: '127.0.0.1', port } })
  await queue.add('job', 'order')
  await queue.close()
}
