import { expect, it } from 'vitest'
import { ignoredVariables, suspectSettings, withEnvironment } from '../src/environment.ts'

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

it.each([
  [
    { MOSAIK_NETWORK_SECRET: 's' },
    false,
    'MOSAIK_NETWORK_SECRET is set but ignored, so the network is open to nodes without the secret; pass env: true to createNetwork',
  ],
  [
    { MOSAIK_SECRET: 's' },
    true,
    'MOSAIK_SECRET is set but ignored, so the network is open to nodes without the secret; did you mean MOSAIK_NETWORK_SECRET?',
  ],
  [{ MOSAIC_DATADIR: '/data' }, true, 'the environment variable MOSAIC_DATADIR is not read; did you mean MOSAIK_DATA_DIR?'],
  [{ MOSAIK_PORT: 'tcp://10.0.0.1:80', MOSAIK_ZERO_CONFIG: 'off', ...ENV }, true, undefined],
])('warns of %j', (env, isRead, warning) => {
  expect(ignoredVariables(env, isRead, false)).toEqual(warning === undefined ? [] : [warning])
})

it('MOSAIK_COMPATIBLE_WITH completes the option groups', () => {
  expect(withEnvironment({ groups: { quorum: 2 } }, { MOSAIK_COMPATIBLE_WITH: '0.5' }).groups).toEqual({ quorum: 2, compatibleWith: '0.5' })
  expect(() => withEnvironment({}, { MOSAIK_COMPATIBLE_WITH: '0.4' })).toThrow('MOSAIK_COMPATIBLE_WITH is "0.4"')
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
