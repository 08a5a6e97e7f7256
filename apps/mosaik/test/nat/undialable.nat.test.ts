import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { describeInLab } from '../../../../packages/libp2p/test/nat/in-lab.ts'
import { makeLab, publicAddress } from '../../../../packages/libp2p/test/nat/lab.ts'
import { type Peer, startProgram } from '../../../../packages/libp2p/test/nat/peers.ts'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'

const ORDERS = new URL('orders.ts', import.meta.url)
const MOSAIK = fileURLToPath(new URL('../../src/main.ts', import.meta.url))
const BOOTSTRAP = `${publicAddress(1)}:4001`

describeInLab('a producer and a consumer behind two NATs', () => {
  test('are named by a warning and by the doctor, and a relay carries every item', { timeout: 90_000 * TIME_FACTOR }, async () => {
    await using lab = await makeLab({ hub: 'public', home1: 'home', home2: 'home' })
    const start = (host: string, options: object): Promise<Peer> => startProgram(lab, host, ORDERS, JSON.stringify(options))
    const startBoth = (options: object): Promise<[Peer, Peer]> =>
      Promise.all([
        start('home1', { role: 'source', bootstrap: [BOOTSTRAP], ...options }),
        start('home2', { role: 'reader', bootstrap: [BOOTSTRAP], ...options }),
      ])
    const hub = await start('hub', { role: 'hub', relay: { serve: true } })
    const [source, reader] = await startBoth({})
    await reader.until('a warning', ({ lines }) => lines.some((line) => line.includes(`running peer ${source.id}`)), 60_000)
    expect(reader.lines).not.toContain('has 1 orders')

    // The doctor can dial neither of them. It rejects unless it exits with 0.
    const [command, ...args] = [...lab.on('hub'), process.execPath, '--conditions=@mosaik/source', MOSAIK, 'doctor']
    const { stdout } = await promisify(execFile)(command!, [...args, BOOTSTRAP, '--network-id', 'orders'])
    expect(stdout).toMatch(/! links +reader has no connection to its producer source/)
    expect(stdout).not.toContain('none drops items')

    await Promise.all([source.kill(), reader.kill()])
    const [, relayed] = await startBoth({ relay: { servers: hub.addresses.filter((address) => address.includes(publicAddress(1))) } })
    await relayed.until('all orders', ({ lines }) => lines.includes('has 100 orders'))
  })
})
