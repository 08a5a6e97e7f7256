import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { latencyBound, TIME_FACTOR } from '../../../../tools/test/time.ts'
import { describeInLab } from '../../../libp2p/test/nat/in-lab.ts'
import { makeLab, publicAddress } from '../../../libp2p/test/nat/lab.ts'
import type { Lab } from '../../../libp2p/test/nat/lab.ts'
import { startProgram, ROUTES } from '../../../libp2p/test/nat/peers.ts'
import type { Peer } from '../../../libp2p/test/nat/peers.ts'
import type { NetworkOptions } from '../../src/index.ts'

const TALKER = new URL('talker.ts', import.meta.url)
const MAINLINE = new URL('../../../libp2p/test/nat/mainline.ts', import.meta.url)

/**
 * Starts a node that knows only the network's name. Each host gets its own machine directory, because the lab's hosts
 * share a disk.
 */
function startTalker(lab: Lab, host: string, options: NetworkOptions): Promise<Peer> {
  const directory = mkdtempSync(join(tmpdir(), 'mosaik-lab-'))
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }))
  const env = { MOSAIK_ZERO_CONFIG: 'internet', MOSAIK_MACHINE_DIR: directory }
  return startProgram(lab, host, TALKER, JSON.stringify(options), env)
}

const heard = async (one: Peer, other: Peer, ms: number): Promise<void> => {
  for (const [by, id] of [
    [one, other.id],
    [other, one.id],
  ] as const)
    await by.until(`a word of ${id}`, ({ lines }) => lines.includes(`heard ${id}`), ms)
}

describeInLab('two nodes that know the name of their network and nothing else', () => {
  test('meet on a local network without a router', async () => {
    await using lab = await makeLab({ one: 'home' }, { other: 'one' })
    for (const host of ['one', 'other']) lab.run(host, 'ip route del default')
    const one = await startTalker(lab, 'one', { zeroConfig: 'lan' })
    const other = await startTalker(lab, 'other', { zeroConfig: 'lan' })
    await heard(one, other, 5_000)
  })

  test('meet over the internet, and talk directly, with a relay of the network somewhere', { timeout: 60_000 * TIME_FACTOR }, async () => {
    await using lab = await makeLab({ relay: 'public', table: 'public', one: 'home', other: 'home' })
    const { addresses: mainlineNodes } = await startProgram(lab, 'table', MAINLINE, publicAddress(2))
    const internet: NetworkOptions = { zeroConfig: 'internet', mainlineNodes }
    await startTalker(lab, 'relay', { ...internet, relay: { serve: true } })
    const [one, other] = await Promise.all(['one', 'other'].map((host) => startTalker(lab, host, internet)))
    await heard(one!, other!, 60_000)
    await one!.until('a direct way', ({ lines }) => lines.some(ROUTES.punched(other!.id)), 30_000)
  })
})

describeInLab('a node whose machine gets another address', () => {
  test.each([
    ['that it has opened', 'still', 'mover'],
    ['that was opened to it', 'mover', 'still'],
  ])('is connected again within a second, and neither side misses anything, over a connection %s', async (_, first, second) => {
    await using lab = await makeLab({ still: 'public', mover: 'public' })
    const listening = await startTalker(lab, first, {})
    const dialling = await startTalker(lab, second, { discovery: { bootstrap: listening.addresses } })
    await heard(dialling, listening, 10_000)
    const [mover, still] = first === 'mover' ? [listening, dialling] : [dialling, listening]
    lab.renumber('mover')
    const began = performance.now()
    const lost = (lines: readonly string[]): number => lines.findIndex((line) => line.startsWith(`lost the connection to ${still.id}`))
    await mover.until('a word after the move', ({ lines }) => lost(lines) !== -1 && lines.includes(`hears ${still.id}`, lost(lines)))
    latencyBound(performance.now() - began, 1_000)
    for (const { lines } of [still, mover]) expect(lines.filter((line) => line.startsWith('missed'))).toEqual([])
  })
})
