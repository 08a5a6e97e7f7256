import { X509Certificate } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { readCertificates } from '../src/pki/certificate.ts'
import { childrenOf, integerOf, serialOf, oidOf, readDer, derTimeOf } from '../src/pki/der.ts'
import { readRevocationList } from '../src/pki/revocation.ts'
import { der, integer, oid, sequence } from '../src/testing/der.ts'
import { tdxCollateral, vector } from './vectors.ts'

const read = (...bytes: readonly number[]) => readDer(Uint8Array.from(bytes))
const time = (tag: number, text: string): number => derTimeOf(readDer(der(tag, Buffer.from(text))))

describe('only the one form that DER allows is read', () => {
  it.each<[string, readonly number[]]>([
    ['nothing', []],
    ['no length', [0x30]],
    ['a length beyond the end', [0x04, 3, 1, 2]],
    ['bytes behind the value', [0x04, 1, 1, 2]],
    ['no end in sight (BER)', [0x30, 0x80, 0, 0]],
    ['a long length of a short value', [0x04, 0x81, 1, 7]],
    ['a length with a leading zero', [0x04, 0x82, 0, 0x80, ...Array.from({ length: 0x80 }, () => 0)]],
    ['a length of 5 bytes', [0x04, 0x85, 1, 0, 0, 0, 0]],
    ['a tag of several bytes', [0x1f, 0x81, 1, 0]],
  ])('%s', (_, bytes) => {
    expect(() => read(...bytes)).toThrow(/./)
  })

  it('a value that ends behind the one it is in', () => {
    expect(() => childrenOf(read(0x30, 2, 0x04, 1))).toThrow('1 bytes beyond')
  })

  it('something inside a value that holds nothing', () => {
    expect(() => childrenOf(read(0x04, 2, 0x05, 0))).toThrow('expected a DER sequence')
  })
})

describe('values', () => {
  it.each<[string, Uint8Array]>([
    ['2.5.4.3', oid('2.5.4.3')],
    ['1.2.840.113741.1.13.1.2.17', oid('1.2.840.113741.1.13.1.2.17')],
    ['2.999.1', Uint8Array.of(6, 3, 0x88, 0x37, 1)],
  ])('object identifier %s', (id, bytes) => {
    expect(oidOf(readDer(bytes))).toBe(id)
  })

  it('integers', () => {
    const values = [0, 1, 127, 128, 255, 256, 2 ** 32 - 1]
    expect(childrenOf(readDer(sequence(...values.map(integer)))).map(integerOf)).toEqual(values)
    expect(() => integerOf(read(2, 6, 0, 1, 0, 0, 0, 0))).toThrow('expected a DER integer of at most 32 bits')
    // A serial number with a redundant leading zero must still match on a revocation list.
    expect([read(2, 2, 0, 0x9a), read(2, 3, 0, 0, 0x9a)].map(serialOf)).toEqual(['9a', '9a'])
  })

  it('times with two and with four digits for the year', () => {
    expect(time(0x17, '491231235959Z')).toBe(Date.UTC(2049, 11, 31, 23, 59, 59))
    expect(time(0x17, '500101000000Z')).toBe(Date.UTC(1950, 0, 1))
    expect(time(0x18, '20501231235959Z')).toBe(Date.UTC(2050, 11, 31, 23, 59, 59))
    for (const text of ['20501331235959Z', '205012312359Z', '20501231235959+0100', '491231235959Z'])
      expect(() => time(0x18, text)).toThrow('expected a DER timestamp')
    expect(() => time(0x04, '491231235959Z')).toThrow('expected a DER timestamp')
  })
})

it("Intel's certificates, as OpenSSL reads them", () => {
  const chain = readCertificates(tdxCollateral('phala-v4-uptodate').tcbInfoChain) ?? []
  expect(chain.map(({ name }) => name)).toEqual(['Intel SGX TCB Signing', 'Intel SGX Root CA'])
  for (const { x509, serial, extensions } of [...chain, ...(readCertificates(vector('snp/amd-milan.ask-ark-asvk.pem')) ?? [])]) {
    expect(serial).toBe(new X509Certificate(x509.raw).serialNumber.toLowerCase().replace(/^(00)+/, ''))
    expect([...extensions.keys()]).toContain('2.5.29.19')
  }
})

it("Intel's revocation list", () => {
  const list = readRevocationList(tdxCollateral('phala-v4-uptodate').pckCrl)
  // Serial numbers as OpenSSL prints them: the list's first, one that begins with a zero, and its last, which DER
  // writes with a leading zero byte.
  const serials = ['6fc34e5023e728923435d61aa4b83c618166ad35', '071de0778f9e5fc4f2878f30d6b07c9a30e6b30b', 'a17c51722ec1e0c3278fe8bdf052059cbec4e648'] // prettier-ignore
  expect(serials.filter((serial) => list.revokes(serial))).toEqual(serials)
  expect(['', '35', ...serials.map((serial) => `5${serial.slice(1)}`)].filter((serial) => list.revokes(serial))).toEqual([])
  expect([list.thisUpdate, list.nextUpdate].map((at) => new Date(at).toISOString())).toEqual([
    '2025-06-19T10:00:35.000Z',
    '2025-07-19T10:00:35.000Z',
  ])
})

it('a list that has been read does not change with the buffer that it came from', () => {
  const bytes = Uint8Array.from(tdxCollateral('phala-v4-uptodate').pckCrl)
  const list = readRevocationList(bytes)
  bytes.fill(0)
  expect(list.revokes('6fc34e5023e728923435d61aa4b83c618166ad35')).toBe(true)
})
