import { runInNewContext } from 'node:vm'
import { expect, it } from 'vitest'
import { portable } from '../build/portable-build.ts'

// toolchains.ts loads the built package in real old runtimes. This file covers the boundaries.
const { intro } = portable.plugins.find(({ name }) => name === 'portable-chunks')
const load = (versions) => runInNewContext(intro, { process: { versions } })

it.each([
  [{ node: '24.24.1' }, 'Node 26 or newer, but this is Node 24.24.1; upgrade Node'],
  [{ node: '25.9.0' }, 'Node 26 or newer, but this is Node 25.9.0; upgrade Node'],
  [{ node: '26.3.0', bun: '1.4.9' }, 'Bun 1.5 or newer, but this is Bun 1.4.9; upgrade Bun'],
  [{ node: '26.3.0', deno: '2.6.8' }, 'Deno 2.7 or newer, but this is Deno 2.6.8; upgrade Deno'],
  [{ node: '20.11.1', deno: '1.46.3' }, 'Deno 2.7 or newer, but this is Deno 1.46.3; upgrade Deno'],
])('a built chunk refuses %o', (versions, message) => {
  expect(() => load(versions)).toThrow(`mosaik needs ${message}`)
})

it.each([
  { node: '26.0.0' },
  { node: '100.0.0' },
  { node: '24.3.0', bun: '1.5.0' },
  { node: '24.3.0', bun: '2.0.0' },
  { node: '24.2.0', deno: '2.7.0' },
  { node: '24.2.0', deno: '2.10.0' },
])('a built chunk accepts %o', (versions) => {
  expect(() => load(versions)).not.toThrow()
})
