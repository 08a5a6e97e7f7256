import { expect, test } from 'vitest'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { describeInLab } from '../../../libp2p/test/nat/in-lab.ts'
import { makeLab, publicAddress } from '../../../libp2p/test/nat/lab.ts'
import { type Peer, startProgram } from '../../../libp2p/test/nat/peers.ts'

const PROGRAM = new URL('unsized.ts', import.meta.url)
const RELEASES = 20
const HOSTS = ['a', 'b', 'c']
const listen = ['/ip4/0.0.0.0/udp/4001/quic-v1', '/ip4/0.0.0.0/tcp/4001/tls']

async function close(peer: Peer): Promise<void> {
  peer.signal('SIGTERM')
  await peer.until('its close', ({ lines }) => lines.includes('closed'))
  await peer.kill()
}

describeInLab('an unsized service of two pods', () => {
  test(
    `loses nothing in ${RELEASES} releases that also restart the bootstrap node`,
    { timeout: RELEASES * 20_000 * TIME_FACTOR },
    async () => {
      await using lab = await makeLab({ bootstrap: 'public', a: 'public', b: 'public', c: 'public' })
      const startBootstrapNode = (): Promise<Peer> =>
        startProgram(lab, 'bootstrap', PROGRAM, JSON.stringify({ listen, isBootstrapNode: true }))
      const pods: Peer[] = []
      let started = 0

      /** Each pod adds one entry, so a new one must find an entry of every pod before it. */
      async function addPod(): Promise<void> {
        const options = { listen, bootstrap: [`${publicAddress(1)}:4001`] }
        const pod = await startProgram(lab, HOSTS[started % HOSTS.length], PROGRAM, JSON.stringify(options))
        await pod.until('a write', ({ lines }) => lines.some((line) => line.startsWith('wrote')), 30_000)
        expect(pod.lines).toContain(`ready with ${started++} pods`)
        pods.push(pod)
      }

      let bootstrapNode = await startBootstrapNode()
      await addPod()
      await addPod()
      for (let release = 0; release < RELEASES; release++) {
        await (release % 2 === 0 ? close(bootstrapNode) : bootstrapNode.kill())
        // The first new pod starts together with the bootstrap node, or just after it.
        const restarting = startBootstrapNode()
        if (release % 4 < 2) await restarting
        for (let replaced = 0; replaced < 2; replaced++) {
          await addPod()
          await close(pods.shift())
        }
        bootstrapNode = await restarting
      }
    },
  )
})
