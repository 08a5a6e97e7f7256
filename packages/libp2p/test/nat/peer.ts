// An endpoint on a host of the lab, started by peers.ts. It sends its log lines and addresses to the parent process,
// and connects on request.
import { existsSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { format } from 'node:util'
import { createEndpoint } from '@mosaik/libp2p'

const line = (...args: unknown[]): void => {
  process.send?.({ line: format(...args.map((arg) => (arg instanceof Error ? arg.message : arg))) })
}
const endpoint = await createEndpoint('nat-test', {
  secret: false,
  ...JSON.parse(process.argv[2] ?? '{}'),
  logger: { debug: line, info: line, warn: line, error: line },
})
endpoint.handle('/echo/1.0', (stream) => void stream.readable.pipeTo(stream.writable).catch(() => undefined))
process.on('message', async ({ connect, echo }: { readonly connect?: string; readonly echo?: string }) => {
  try {
    if (connect !== undefined) line('reached %s', await endpoint.connect(connect))
    if (echo === undefined) return
    const stream = await endpoint.open(echo, '/echo/1.0')
    const writer = stream.writable.getWriter()
    await writer.write(new Uint8Array(1_000))
    await writer.close()
    let bytes = 0
    for await (const chunk of stream.readable) bytes += chunk.byteLength
    line('%d bytes came back from %s', bytes, echo)
  } catch (error) {
    line('failed: %s', (error as Error).message)
  }
})
/** Runs round trips on one stream, and opens a new stream when it breaks. Logs the durations after every hundred. */
async function rally(peer: string): Promise<void> {
  const times: number[] = []
  let last = performance.now()
  for (;;) {
    try {
      const { readable, writable } = await endpoint.open(peer, '/echo/1.0')
      const writer = writable.getWriter()
      await writer.write(Uint8Array.of(1))
      for await (const chunk of readable) {
        times.push(Math.round(performance.now() - last))
        last = performance.now()
        if (times.length === 100) line('round trips %j', times.splice(0))
        await delay(1) // leaves CPU time for the other processes
        await writer.write(chunk.slice())
      }
    } catch (error) {
      line('broken: %s', (error as Error).message)
      await delay(1)
    }
  }
}
process.on('message', ({ rally: peer }: { readonly rally?: string }) => void (peer !== undefined && rally(peer)))
process.on('message', ({ blockUntil: file }: { readonly blockUntil?: string }) => {
  if (file === undefined) return
  while (!existsSync(file)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50)
})
process.on('disconnect', () => process.exit())
process.send?.({ id: endpoint.id, addresses: endpoint.addresses })
for await (const addresses of endpoint.addressesWatch) process.send?.({ addresses })
