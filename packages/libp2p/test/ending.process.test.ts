import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { it } from 'vitest'
import { latencyBound } from '../../../tools/test/time.ts'

/**
 * A program that prints how long its process outlives its endpoint, ms. Nothing responds at the address that it dials.
 */
const PROGRAM = `
  import { createEndpoint } from '@mosaik/libp2p'
  const options = { secret: false, listen: ['/ip4/127.0.0.1/udp/0/quic-v1'], zeroConfig: true, mdns: false, mainlineNodes: ['127.0.0.1:1'] }
  const endpoint = await createEndpoint('ending', options)
  await endpoint.rendezvous.join({ kind: 'private', bootstrap: [], serve: true })
  await endpoint.close()
  const closedAt = performance.now()
  process.on('exit', () => console.log(performance.now() - closedAt))`

it('a process ends at once after its endpoint, whatever that was looking for', async () => {
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ['--conditions=@mosaik/source', '--input-type=module', '--eval', PROGRAM],
    {
      cwd: import.meta.dirname,
      env: { ...process.env, MOSAIK_ZERO_CONFIG: 'internet' },
    },
  )
  latencyBound(Number(stdout), 500)
})
