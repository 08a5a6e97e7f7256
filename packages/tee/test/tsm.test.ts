import { tsmProvider } from '@mosaik/tee'
import { describe, expect, it } from 'vitest'
import { fakeKernel } from './support/kernel.ts'
import type { KernelOptions } from './support/kernel.ts'

const REPORT_DATA = new Uint8Array(64).fill(7)

it('gets evidence from the kernel, and leaves nothing behind', async () => {
  const { files, entries } = fakeKernel()
  const provider = await tsmProvider({ files })
  expect(provider.platform).toBe('tdx')
  const all = await Promise.all([provider.quote(REPORT_DATA), provider.quote(new Uint8Array(64))])
  expect(all.map(({ report }) => report)).toEqual([REPORT_DATA, new Uint8Array(64)])
  expect(entries.size).toBe(0)
})

it.each([0, 1, 3])('requests an SNP report at the lowest VMPL that the guest may use: %d', async (floor) => {
  const provider = await tsmProvider({ files: fakeKernel({ provider: 'sev_guest', floor }).files })
  expect((await provider.quote(REPORT_DATA)).report).toEqual(REPORT_DATA)
})

it('takes 64 bytes and nothing else', async () => {
  const provider = await tsmProvider({ files: fakeKernel().files })
  await expect(provider.quote(new Uint8Array(32))).rejects.toMatchObject({ code: 'ERR_INVALID_OPTION' })
})

it('stops waiting when it is asked to, and still tidies up', async () => {
  const { files, entries } = fakeKernel()
  const provider = await tsmProvider({ files })
  const { promise, resolve } = Promise.withResolvers<void>()
  const slow = await tsmProvider({
    files: {
      ...files,
      readFile: async (path) => (path.endsWith('outblob') ? promise.then(() => files.readFile(path)) : files.readFile(path)),
    },
  })
  const controller = new AbortController()
  const quote = slow.quote(REPORT_DATA, { signal: controller.signal })
  controller.abort(new Error('enough'))
  await expect(quote).rejects.toThrow('enough')
  resolve()
  await expect.poll(() => entries.size).toBe(0)
  await expect(provider.quote(REPORT_DATA)).resolves.toBeDefined()
})

describe('ERR_TEE_UNAVAILABLE says what is missing', () => {
  it.each<[KernelOptions, string]>([
    [{ refuses: 'ENOENT' }, 'mount configfs and load the platform module'],
    [{ refuses: 'ENXIO' }, 'this host is not a confidential guest'],
    [{ refuses: 'EACCES' }, 'run as root'],
    [{ refuses: 'EBUSY' }, 'the platform failed (EBUSY'],
    [{ provider: 'other_guest' }, 'unknown attestation provider "other_guest"'],
  ])('%j', async (kernel, message) => {
    await expect(tsmProvider({ files: fakeKernel(kernel).files })).rejects.toMatchObject({
      code: 'ERR_TEE_UNAVAILABLE',
      message: expect.stringContaining(message) as string,
    })
  })

  it.each<[string, KernelOptions, string]>([
    ['when others write to the entry', { isShared: true }, 'counted 2 writes'],
    ['when the host refuses', { report: () => new Uint8Array() }, 'quoting service returned nothing'],
  ])('%s', async (_, kernel, message) => {
    const { files, entries } = fakeKernel(kernel)
    const provider = await tsmProvider({ files })
    await expect(provider.quote(REPORT_DATA)).rejects.toMatchObject({
      code: 'ERR_TEE_UNAVAILABLE',
      message: expect.stringContaining(message) as string,
    })
    expect(entries.size).toBe(0)
  })

  it('on this machine, whatever it is', async () => {
    const provider = await tsmProvider({ directory: '/nowhere/tsm/report' }).catch((error: unknown) => error)
    expect(provider).toMatchObject({ code: 'ERR_TEE_UNAVAILABLE' })
  })
})

it('takes the certificates that the host of an SNP guest gives', async () => {
  const id = Buffer.from('63da758de6644564adc5f4b93be8accd', 'hex')
  const entry = (bytes: Buffer, offset: number, length: number): Buffer => {
    const sizes = Buffer.alloc(8)
    sizes.writeUInt32LE(offset)
    sizes.writeUInt32LE(length, 4)
    return Buffer.concat([bytes, sizes])
  }
  const table = Buffer.concat([entry(Buffer.alloc(16, 9), 72, 1), entry(id, 72, 3), Buffer.alloc(24), Buffer.from('key')])
  const provider = await tsmProvider({ files: fakeKernel({ provider: 'sev_guest', certificates: table }).files })
  const evidence = await provider.quote(REPORT_DATA)
  expect(evidence).toEqual({ platform: 'snp', report: REPORT_DATA, certificates: [new Uint8Array(Buffer.from('key'))] })
})

it('refuses CBOR, which newer platforms give', async () => {
  const provider = await tsmProvider({ files: fakeKernel({ report: () => new Uint8Array(9000).fill(0x82) }).files })
  await expect(provider.quote(REPORT_DATA)).rejects.toMatchObject({ code: 'ERR_ATTESTATION', value: { reason: 'unsupported' } })
})
