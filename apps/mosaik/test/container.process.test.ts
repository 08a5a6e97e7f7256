/** `mosaik` as `kubectl exec` runs it: with the variables of a running service, and a backup on its standard streams. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync, readdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer, text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { createNetwork, defineMap, peerIdOf, randomId, secretKey } from '@mosaik/node'
import { expect, it } from 'vitest'
import { TIME_FACTOR } from '../../../tools/test/time.ts'

const MAIN = fileURLToPath(new URL('../src/main.ts', import.meta.url))

async function mosaik(command: string, variables: NodeJS.ProcessEnv, input?: Uint8Array) {
  const child = spawn(process.execPath, ['--conditions=@mosaik/source', MAIN, ...command.split(' ')], {
    env: { ...process.env, ...variables },
  })
  child.stdin.end(input)
  const [stdout, stderr, [code]] = await Promise.all([buffer(child.stdout), text(child.stderr), once(child, 'exit')])
  return { stdout, stderr, code: code as number }
}

it(
  'backs up and restores without taking the ports, address, identity or directory of the service',
  async () => {
    using directory = mkdtempDisposableSync(join(tmpdir(), 'mosaik-container-'))
    const name = randomId()
    await using service = await createNetwork(name, { listen: ['/ip4/127.0.0.1/tcp/0'], secretKey: secretKey('service'), logger: false })
    const prices = service.collections.writer(defineMap<string, number>('prices', undefined, { consensus: 'fast' }))
    await prices.insert('ETH', 1)
    const [address = ''] = service.local.addresses
    const taken = address.replace(/\/p2p\/.*/, '')
    const env = {
      MOSAIK_NETWORK_ID: name,
      MOSAIK_ZERO_CONFIG: 'off',
      MOSAIK_BOOTSTRAP: address,
      MOSAIK_LISTEN: taken,
      MOSAIK_ANNOUNCE: taken,
      MOSAIK_SECRET: 'service',
      MOSAIK_QUORUM: '2',
      MOSAIK_DATA_DIR: directory.path,
    }
    const nextVisitor = async (known: readonly string[]) =>
      [...(await service.discovery.catalog.until((catalog) => [...catalog].some(({ peerId }) => !known.includes(peerId))))].filter(
        ({ peerId }) => !known.includes(peerId),
      )

    const [backup, [visitor]] = await Promise.all([mosaik('backup -', env), nextVisitor([])])
    expect(backup).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/^map prices: 1 entry, .*\n1 collection saved to the standard output\n$/),
    })
    expect(visitor?.addresses.filter((each) => each.startsWith(`${taken}/`) || each === taken)).toEqual([])

    await prices.insert('ETH', 2)
    const unused = { ...env, MOSAIK_SECRET: 'operator' }
    const [restore, [operator]] = await Promise.all([mosaik('restore - --replace', unused, backup.stdout), nextVisitor([visitor!.peerId])])
    expect(restore).toMatchObject({ code: 0 })
    expect(operator?.peerId).toBe(peerIdOf(secretKey('operator')))
    expect([...prices]).toEqual([['ETH', 1]])
    expect(readdirSync(directory.path)).toEqual([])

    const explicit = await mosaik(`ls --listen ${taken}`, { ...env, MOSAIK_SECRET: '' })
    expect(explicit).toMatchObject({ code: 1, stderr: expect.stringContaining('could not listen') })
  },
  30_000 * TIME_FACTOR,
)
