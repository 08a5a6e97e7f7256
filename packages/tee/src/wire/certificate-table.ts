import { refuseSnp } from '../logic/refusal.ts'

const ENTRY_BYTES = 24
const MAX_ENTRIES = 8
/**
 * GUIDs of the table entries that are certificates. The table may also contain revocation lists and entries specific to
 * the host.
 */
const CERTIFICATE_IDS: ReadonlySet<string> = new Set([
  '63da758de6644564adc5f4b93be8accd', // VCEK: the chip's signing key
  'a8074bc2a25a483eaae639c045a0b8a1', // VLEK: a cloud provider's signing key
  '4ab7b379bbac4fe4a02f05aef327c782', // ASK: AMD's intermediate CA
  'c0b406a4a803495297433fb6014cd0ae', // ARK: AMD's root CA
])

/**
 * Parses the certificate table that an SNP host gives its guest. Each entry has an id (16 bytes), an offset and a
 * length (4 bytes each); an all-zero entry ends the table. Refuses an entry that points beyond the end.
 */
export function readCertificateTable(table: Uint8Array): readonly Uint8Array[] {
  const bytes = Buffer.from(table)
  const certificates: Uint8Array[] = []
  for (let at = 0; at + ENTRY_BYTES <= bytes.length && certificates.length < MAX_ENTRIES; at += ENTRY_BYTES) {
    const id = bytes.toString('hex', at, at + 16)
    if (/^0+$/.test(id)) break
    const [offset, length] = [bytes.readUInt32LE(at + 16), bytes.readUInt32LE(at + 20)]
    if (offset + length > bytes.length)
      refuseSnp('malformed', `a certificate in the host's table ends at byte ${offset + length}, but the table has ${bytes.length} bytes`)
    if (CERTIFICATE_IDS.has(id)) certificates.push(Uint8Array.from(bytes.subarray(offset, offset + length)))
  }
  return certificates
}
