import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNetwork } from '@mosaik/node'
import { expect, it } from 'vitest'
import { REAL } from './real.ts'
import { createScene } from './scene.ts'

it.each(Object.entries(REAL))('mosaik %s', async (command, test) => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'mosaik-verb-'))
  await using nodes = new AsyncDisposableStack()
  const scene = createScene(async (name, discovery) =>
    nodes.use(await createNetwork(name, { listen: ['/ip4/127.0.0.1/tcp/0'], zeroConfig: 'off', logger: false, discovery })),
  )
  await test(scene, directory.path)
  expect(scene.ran).toContain(command)
})
