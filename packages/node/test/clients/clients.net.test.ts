import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNetwork, defineMap } from '@mosaik/node'
import { expect, it, onTestFinished } from 'vitest'

async function freePort() {
  const server = createServer()
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address()
  await new Promise((resolve) => server.close(resolve))
  return port
}

it("runs a client with a replica's variables, beside that replica", async () => {
  const directory = await mkdtemp(join(tmpdir(), 'mosaik-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const port = await freePort()
  const announced = `/dns4/localhost/tcp/${port}/tls`
  const env = { MOSAIK_DATA_DIR: directory, MOSAIK_LISTEN: `127.0.0.1:${port}`, MOSAIK_ANNOUNCE: announced, MOSAIK_REPLICAS: '1' }
  await using replica = await createNetwork('beside', { env, logger: false })
  const flags = replica.database('shop').writer(defineMap('flags'))
  await expect(createNetwork('beside', { env, logger: false })).rejects.toThrow('start a script with client: true')
  await expect(createNetwork('beside', { env, dataDir: false, logger: false })).rejects.toMatchObject({ code: 'ERR_LISTEN' })

  await using script = await createNetwork('beside', { env: { ...env, MOSAIK_CLIENT: 'true' }, logger: false })
  await script.database('shop').writer(defineMap('flags'), { copy: false }).insert('seeded', true)
  expect(await flags.fetch('seeded')).toBe(true)
  expect(replica.local.addresses.join()).toContain(announced)
  expect(script.local.addresses.filter((address) => !address.startsWith('/ip4/127.0.0.1/') || address.includes(`/${port}/`))).toEqual([])
})

it('a client that starts first leaves the port of bootstrap to its replica', async () => {
  const address = `127.0.0.1:${await freePort()}`
  await using client = await createNetwork('first', { client: true, bootstrap: address, logger: false })
  await using replica = await createNetwork('first', { listen: [address], replicas: 1, logger: false })
  await replica.database('shop').writer(defineMap('flags')).insert('beta', true)
  expect(await client.database('shop').reader(defineMap('flags')).fetch('beta')).toBe(true)
})
