import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { generateCertificate, verifyPeerCertificate } from '@libp2p/tls/utils'
import { X509Certificate } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { createCertificate, verifyCertificate } from '../../src/transport/tls/certificate.ts'

describe('certificates', () => {
  it("are those of libp2p's own package", async () => {
    const key = await generateKeyPair('Ed25519')
    const peer = peerIdFromPrivateKey(key).toString()
    const ours = new X509Certificate((await createCertificate(key)).cert)
    const theirs = new X509Certificate((await generateCertificate(key)).cert)
    expect([await verifyCertificate(ours), await verifyCertificate(theirs), await verifyPeerCertificate(ours.raw)].map(String)).toEqual([
      peer,
      peer,
      peer,
    ])
    expect(ours.verify(ours.publicKey)).toBe(true)
  })

  it('prove nothing for another key, and are refused when they are not whole', async () => {
    await expect(verifyCertificate(undefined)).rejects.toThrow(/no certificate/)
    const [mine, other] = await Promise.all(
      [0, 1].map(async () => new X509Certificate((await createCertificate(await generateKeyPair('Ed25519'))).cert)),
    )
    const stolen = { raw: other!.raw, publicKey: mine!.publicKey } as X509Certificate
    await expect(verifyCertificate(stolen)).rejects.toThrow(/not signed by the peer that it names/)
    const { raw, publicKey } = mine!
    const start = raw.indexOf(Buffer.from('060a2b06', 'hex'))
    expect(start).toBeGreaterThan(0)
    await expect(verifyCertificate({ raw: raw.subarray(0, start), publicKey } as X509Certificate)).rejects.toThrow(/names no peer/)
    for (let length = start + 12; length < start + 100; length++) {
      await expect(verifyCertificate({ raw: raw.subarray(0, length), publicKey } as X509Certificate)).rejects.toThrow()
    }
  })
})
