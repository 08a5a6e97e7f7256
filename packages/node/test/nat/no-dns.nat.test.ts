import { execFileSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { generateSecretKey, peerIdOf } from '@mosaik/core'
import { test } from 'vitest'
import { latencyBound } from '../../../../tools/test/time.ts'
import { describeInLab } from '../../../libp2p/test/nat/in-lab.ts'
import { makeLab } from '../../../libp2p/test/nat/lab.ts'

const PROGRAM = fileURLToPath(new URL('leaver.ts', import.meta.url))
const peer = peerIdOf(generateSecretKey())

describeInLab('where no DNS server answers', () => {
  test('a process that has dialled a name ends as soon as its network is closed', async () => {
    await using lab = await makeLab({ cut: 'public' })
    lab.run('router', 'ip route add blackhole default')
    for (const address of ['/dns/node.test/udp/1/quic-v1', '/dns4/node.test/tcp/1', '/dnsaddr/node.test']) {
      const [command, ...args] = [...lab.on('cut'), process.execPath, '--conditions=@mosaik/source', PROGRAM, `${address}/p2p/${peer}`]
      const ms = Number(execFileSync(command!, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] }))
      latencyBound(ms, 500)
    }
  })
})
