import { createHash } from 'node:crypto'
import { measureBoot, measureFirmware } from '@mosaik/tee-image'
import { describe, expect, it } from 'vitest'
import { firmwareOf, kernelOf } from './support/files.ts'

const sha384 = (...parts: readonly Uint8Array[]): Buffer => {
  const hash = createHash('sha384')
  for (const part of parts) hash.update(part)
  return hash.digest()
}
const registerOf = (...digests: readonly string[]): string =>
  digests.reduce<Buffer>((value, digest) => sha384(value, Buffer.from(digest, 'hex')), Buffer.alloc(48)).toString('hex')

/** Digests that real firmware has logged: a TDX guest on Google Cloud, and OVMF 2025.02 under QEMU 10 with a TPM. */
const CALLING = '77a0dab2312b4e1e57a84d865a21e5b2ee8d677a21012ada819d0a98988078d3d740f6346bfe0abaa938ca20439a8d71'
const SEPARATOR = '394341b7182cd227c5c6b07ef8000cdfd86136c4292b8e576573ad7ed9ae41019f5818b4b971c9effc60e1ad9f1289f0'
const LEAVING = '214b0bef1379756011344877743fdc2a5382bac6e70362d624ccf3f654407c1b4badf7d8f9295dd3dabdef65b27677e0'
const LEFT = '0a2e01c85deae718a530ad8c6d20a84009babe6c8989269e950d8cf440c6e997695e64d455c4174a652cd080f6230b74'
const COMMAND_LINE = '74fdf9e7b6bf8902c7685e574c4c2cf394f87774193930172aad2d33cf585f494c9a1bd607e4437a3719228a36c5fe6a'

describe('a boot', () => {
  const { kernel, counted } = kernelOf()
  const initrd = Buffer.from('initrd')
  const boot = { kernel, initrd, commandLine: 'console=ttyS0 ip=dhcp' }

  it('extends RTMR1 and RTMR2 with what real firmware has logged', () => {
    const kernelDigest = sha384(...counted(kernel)).toString('hex')
    expect(measureBoot(boot)).toEqual({
      kernelDigest,
      rtmr1: registerOf(kernelDigest, CALLING, SEPARATOR, LEAVING, LEFT),
      rtmr2: registerOf(COMMAND_LINE, sha384(initrd).toString('hex')),
    })
    expect(measureBoot(boot, { separator: false }).rtmr1).toBe(registerOf(kernelDigest, CALLING, LEAVING, LEFT))
  })

  it.each(['as-is', 'patched'] as const)('leaves the Buffer of a kernel unchanged that is measured %s', (mode) => {
    const given = Buffer.from(kernel)
    measureBoot({ ...boot, kernel: given }, { kernel: mode })
    expect(given.equals(kernel)).toBe(true)
  })

  it('does not depend on checksum and signatures of the kernel, but on everything else', () => {
    const digestOf = (at: number): string => measureBoot({ ...boot, kernel: Buffer.from(kernel).fill(1, at, at + 1) }).kernelDigest
    const { kernelDigest } = measureBoot(boot)
    expect([0x300 + 88, 0x300 + 168, kernel.length - 1].map(digestOf)).toEqual(Array.from({ length: 3 }, () => kernelDigest))
    expect([0x100, 0x600, 0x800].map(digestOf)).not.toContain(kernelDigest)
  })

  it('with a header that the machine fills in depends on initrd and memory', () => {
    const digestOf = (memory: number, size = 10): string =>
      measureBoot({ ...boot, initrd: Buffer.alloc(size) }, { kernel: 'patched', memory }).kernelDigest
    expect(digestOf(2 ** 31)).toBe(digestOf(2 ** 32))
    expect(new Set([digestOf(2 ** 31), digestOf(2 ** 30), digestOf(2 ** 31, 11), measureBoot(boot).kernelDigest]).size).toBe(4)
  })

  it.each<[string, object]>([
    ['kernel is not an EFI program', { kernel: Buffer.from('kernel') }],
    ['kernel is not a Uint8Array', { kernel: 'vmlinuz' }],
    ['commandLine is missing', { commandLine: undefined }],
  ])('rejects invalid files: %s', (message, changed) => {
    expect(() => measureBoot({ ...boot, ...changed })).toThrow(
      expect.objectContaining({ code: 'ERR_INVALID_OPTION', message: expect.stringContaining(message) as string }),
    )
  })
})

describe('firmware', () => {
  const measured = { data: Buffer.alloc(8192, 1), address: 0xff00_0000, size: 8192, attributes: 1 }
  const bare = { data: Buffer.alloc(0), address: 0x80_0000, size: 4096, attributes: 0 }
  const later = { data: Buffer.alloc(0), address: 0, size: 4096, attributes: 2 }
  const header = (operation: string, address: number): Buffer => {
    const bytes = Buffer.alloc(128)
    bytes.write(operation)
    bytes.writeUInt32LE(address, 16)
    return bytes
  }
  const add = (address: number): Buffer => header('MEM.PAGE.ADD', address)
  const extend = (page: number): readonly Buffer[] =>
    Array.from({ length: 16 }, (_, i) => [header('MR.EXTEND', page + 256 * i), Buffer.alloc(256, 1)]).flat()

  it('is measured page by page, or in two passes', () => {
    const firmware = firmwareOf([measured, bare, later])
    const [one, two] = [0xff00_0000, 0xff00_1000]
    expect(measureFirmware(firmware)).toBe(sha384(add(one), ...extend(one), add(two), ...extend(two), add(0x80_0000)).toString('hex'))
    const twoPass = sha384(add(one), add(two), ...extend(one), ...extend(two), add(0x80_0000)).toString('hex')
    expect(measureFirmware(firmware, { mrtd: 'two-pass' })).toBe(twoPass)
  })

  it.each<[string, Buffer]>([
    ['no table', Buffer.alloc(100)],
    ['a section beyond the end', firmwareOf([{ ...measured, data: Buffer.alloc(9000) }])],
    ['a section without an end', firmwareOf([{ ...bare, size: 2 ** 40 }])],
  ])('that is not for TDX is refused: %s', (_, firmware) => {
    expect(() => measureFirmware(firmware)).toThrow(expect.objectContaining({ code: 'ERR_INVALID_OPTION' }))
  })
})
