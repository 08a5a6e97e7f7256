import type { ByteStream } from '@mosaik/core'
import { isMainThread, parentPort, Worker } from 'node:worker_threads'
import { createEndpoint } from '../../src/index.ts'

/** Terminates worker threads one after the other while their endpoints are busy. */
async function endThreads(count: number): Promise<void> {
  for (let i = 0; i < count; i++) {
    const worker = new Worker(new URL(import.meta.url))
    await new Promise((resolve, reject) => {
      worker.once('message', resolve)
      worker.once('error', reject)
    })
    await worker.terminate()
  }
}

async function talk(): Promise<void> {
  const listen = ['/ip4/127.0.0.1/udp/0/quic-v1']
  const [one, other] = await Promise.all([createEndpoint('thread', { listen }), createEndpoint('thread', { listen })])
  const deaf = (stream: ByteStream): void => stream.attach({ onData() {}, onDrain() {}, onEnd() {}, onClose() {} })
  other.handle('/talk', deaf)
  const stream = await one.open(other.addresses[0] as string, '/talk')
  deaf(stream)
  setInterval(() => stream.send(new Uint8Array(60_000)), 1)
  parentPort?.postMessage('talking')
}

if (isMainThread) {
  await endThreads(3)
  console.log('alive')
} else await talk()
