import { expect, it } from 'vitest'
import { ignoredVariables, suspectSettings, withEnvironment } from '../../../runtime/src/environment.ts'

const ENV = {
  MOSAIK_BOOTSTRAP: 'shop:4001, 10.0.0.7:4001,',
  MOSAIK_LISTEN: '4001',
  MOSAIK_ANNOUNCE: '/ip4/192.0.2.1/tcp/4001/tls',
  MOSAIK_QUORUM: '2',
  MOSAIK_DATA_DIR: '/data',
  MOSAIK_NETWORK_SECRET: 'new, with a comma',
  MOSAIK_PREVIOUS_NETWORK_SECRET: 'old',
}

it('takes every option from its variable', () => {
  expect(withEnvironment({}, ENV)).toEqual({
    bootstrap: ['shop:4001', '10.0.0.7:4001'],
    listen: ['4001'],
    announce: ['/ip4/192.0.2.1/tcp/4001/tls'],
    quorum: 2,
    dataDir: '/data',
    secret: ['new, with a comma', 'old'],
  })
})

it('prefers the options in the code, and adds up bootstrap addresses', () => {
  const options = { listen: [], announce: [], quorum: 3, dataDir: false, secret: 'own' } as const
  expect(withEnvironment({ ...options, bootstrap: 'a:1' }, { ...ENV, MOSAIK_PEERS: 'b:2' })).toEqual({
    ...options,
    bootstrap: ['a:1', 'b:2'],
  })
})

it('treats empty variables as unset, except for the secret', () => {
  const { MOSAIK_NETWORK_SECRET: _, ...others } = ENV
  expect(withEnvironment({}, Object.fromEntries(Object.keys(others).map((name) => [name, ''])))).toEqual({ bootstrap: [] })
  expect(() => withEnvironment({}, { MOSAIK_NETWORK_SECRET: '' })).toThrow('is empty')
  expect(() => withEnvironment({}, others)).toThrow('MOSAIK_NETWORK_SECRET')
})

const IN_MEMORY = 'this node keeps its data only in memory'

it.each([
  [
    { MOSAIK_NETWORK_SECRET: 's' },
    false,
    'MOSAIK_NETWORK_SECRET is set but ignored, so this node stays on its host, where any process can join; pass env: true to createNetwork',
  ],
  [
    { MOSAIK_SECRET: 's' },
    true,
    'MOSAIK_SECRET is set but ignored, so this node stays on its host, where any process can join; did you mean MOSAIK_NETWORK_SECRET?',
  ],
  [{ MOSAIK_DATA_DIR: '/data' }, false, `MOSAIK_DATA_DIR is set but ignored, so ${IN_MEMORY}; pass env: true to createNetwork`],
  [{ MOSAIK_DATA_DIR: '' }, true, `MOSAIK_DATA_DIR is empty, so ${IN_MEMORY}; set it to a directory, or unset it`],
  [{ MOSAIC_DATADIR: '/data' }, true, 'the environment variable MOSAIC_DATADIR is not read; did you mean MOSAIK_DATA_DIR?'],
  [{ MOSAIK_PORT: 'tcp://10.0.0.1:80', MOSAIK_ZERO_CONFIG: 'off', ...ENV }, true, undefined],
])('warns of %j', (env, isRead, warning) => {
  expect(ignoredVariables(isRead ? env : undefined, env, {}, 'createNetwork')).toEqual(warning === undefined ? [] : [warning])
})

it('says that anyone can join only with secret: false', () => {
  const warnings = ignoredVariables(undefined, { MOSAIK_NETWORK_SECRET: 's' }, { secret: false, env: false })
  expect(warnings).toEqual([expect.stringContaining('so nodes without the secret can join')])
})

it('warns of each variable that it does not read, unless the program has decided that setting', () => {
  const env = { MOSAIK_DATA_DIR: '/data', MOSAIK_BOOTSTRAP: 'shop:4001', MOSAIK_LISTEN: '4001', MOSAIK_ANNOUNCE: '/dns/shop/tcp/1' }
  const named = (options) => ignoredVariables(undefined, env, options, 'createNetwork').map((line) => line.split(' ')[0])
  expect(named({})).toEqual(Object.keys(env))
  expect(named({ env: false })).toEqual([])
  expect(named({ dataDir: false, bootstrap: [], listen: [], announce: [] })).toEqual([])
})

it('reads a file with CRLF line ends as any other', () => {
  const env = { MOSAIK_PEERS: '\r', MOSAIK_BOOTSTRAP: 'shop:4001\r', MOSAIK_NETWORK_SECRET: 's' }
  expect(withEnvironment({}, { ...env, MOSAIK_PREVIOUS_NETWORK_SECRET: 'none\r' })).toEqual({
    bootstrap: ['shop:4001'],
    secret: ['s', false],
  })
  expect(withEnvironment({}, { ...env, MOSAIK_PREVIOUS_NETWORK_SECRET: '\r' }).secret).toBe('s')
  expect(() => withEnvironment({}, { MOSAIK_NETWORK_SECRET: '\r' })).toThrow('is empty')
})

it.each(['shop-peers', 'http://shop-peers:4001/'])('tells MOSAIK_BOOTSTRAP=%s the form that works', (text) => {
  expect(() => withEnvironment({}, { MOSAIK_BOOTSTRAP: text })).toThrow(
    /^MOSAIK_BOOTSTRAP is .*a host with its port, like shop-peers:4001,/,
  )
})

it('MOSAIK_COMPATIBLE_WITH completes the option groups', () => {
  expect(withEnvironment({ groups: { quorum: 2 } }, { MOSAIK_COMPATIBLE_WITH: '0.5' }).groups).toEqual({ quorum: 2, compatibleWith: '0.5' })
  expect(withEnvironment({}, { MOSAIK_COMPATIBLE_WITH: '0.6' }).groups).toEqual({ compatibleWith: '0.6' })
})

it.each([' ', '\r', ','])('a MOSAIK_PEERS of %j does not hide MOSAIK_BOOTSTRAP', (blank) => {
  expect(withEnvironment({}, { MOSAIK_PEERS: blank, MOSAIK_BOOTSTRAP: 'a:1' }).bootstrap).toEqual(['a:1'])
})

it.each([
  ['sesame\n', 'line break'],
  ['sesame\r', 'line break'],
  ['sesame ', 'white space'],
  ['\ufeffsesame', 'byte order mark'],
  ['"sesame"', 'quotes'],
  ['sesame # production', 'comment'],
  ...['${sesame}', '$sesame', '/data/$(sesame)', '%sesame%', '{{ .sesame }}', '~/sesame'].map((text) => [text, 'not expanded']),
])('warns of the setting %j, and quotes only a path', (text, sign) => {
  const warnings = suspectSettings(text, { dataDir: text, secret: [text, Buffer.from(text)] }, { MOSAIK_MACHINE_DIR: text })
  expect(warnings).toEqual(Array(5).fill(expect.stringContaining(sign)))
  expect(warnings.filter((line) => line.includes('sesame'))).toEqual([expect.stringContaining('MOSAIK_DATA_DIR')])
})

it('does not warn of ordinary settings or random bytes', () => {
  expect(suspectSettings('my app', { dataDir: 'C:\\My Data\\a$', secret: ['pa$word#1%', Uint8Array.of(0xff, 10)] }, {})).toEqual([])
})
