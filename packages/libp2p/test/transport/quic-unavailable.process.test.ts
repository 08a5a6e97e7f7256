import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'

/** Simulates a platform without a QUIC binary by hiding the QUIC packages. */
const HIDDEN = `
  import { registerHooks } from 'node:module'
  registerHooks({
    resolve(specifier, context, next) {
      if (specifier.includes('libp2p-quic')) throw Object.assign(new Error('Cannot find ' + specifier), { code: 'MODULE_NOT_FOUND' })
      return next(specifier, context)
    },
  })`
/** Simulates a system on which the binary loads, but cannot listen. */
const refusing = (message: string): string => `
  import { loadNative } from '../../src/transport/quic/native.ts'
  loadNative().Server = function () { throw new Error('${message}') }`
const PROGRAM = `
  const probe = process.getBuiltinModule('net').createServer()
  await new Promise((resolve) => probe.listen(0, '127.0.0.1', resolve))
  const { port } = probe.address()
  await probe[Symbol.asyncDispose]()
  const { createEndpoint } = await import('@mosaik/libp2p')
  const [tcp, quic] = ['/ip4/127.0.0.1/tcp/' + port, '/ip4/127.0.0.1/udp/0/quic-v1']
  for (const listen of [[tcp], [quic], [quic, tcp]]) {
    try {
      await using endpoint = await createEndpoint('quic-unavailable-test', { listen })
      console.log('listens', endpoint.addresses.length)
    } catch (error) {
      console.log(error.code)
    }
  }`

it.each([
  ['is missing', HIDDEN, [], 'ERR_QUIC_UNAVAILABLE\nlistens 2', /^.*listening without QUIC: .*install it.*\n$/],
  ['is forbidden', '', ['--no-addons'], 'ERR_QUIC_UNAVAILABLE\nlistens 2', /^.*listening without QUIC: .*--allow-addons.*\n$/],
  ['gets no socket', refusing('Not supported (os error 95)'), [], 'ERR_LISTEN\nlistens 2', /^.*without QUIC: .*Not supported.*\n$/],
  ['finds its port in use', refusing('Address already in use (os error 98)'), [], 'ERR_LISTEN\nERR_LISTEN', /^$/],
])('nodes on TCP, on QUIC and on both, when the binary for QUIC %s', async (_, setup, flags, outcomes, warning) => {
  const args = [...flags, '--conditions=@mosaik/source', '--input-type=module', '--eval', setup + PROGRAM]
  const { stdout, stderr } = await promisify(execFile)(process.execPath, args, { cwd: import.meta.dirname })
  expect(stdout).toBe(`listens 2\n${outcomes}\n`)
  expect(stderr).toMatch(warning)
})
