/** A firmware section to be written by a test. */
export interface Section {
  readonly data: Buffer
  readonly address: number
  readonly size: number
  readonly attributes: number
}

const guid = (text: string): Buffer => {
  const [a = '', b = '', c = '', ...rest] = text.split('-')
  return Buffer.concat([...[a, b, c].map((part) => Buffer.from(part, 'hex').reverse()), Buffer.from(rest.join(''), 'hex')])
}
const uint = (bytes: number, value: number): Buffer => {
  const buffer = Buffer.alloc(bytes)
  buffer.writeUIntLE(value, 0, Math.min(bytes, 6))
  return buffer
}

/** Builds firmware that contains only these sections and their metadata. */
export function firmwareOf(sections: readonly Section[]): Buffer {
  let offset = 0
  const headers = sections.map(({ data, address, size, attributes }) => {
    const header = Buffer.concat([uint(4, offset), uint(4, data.length), uint(8, address), uint(8, size), uint(4, 0), uint(4, attributes)])
    offset += data.length
    return header
  })
  const metadata = Buffer.concat([
    Buffer.from('TDVF'),
    uint(4, 16 + 32 * sections.length),
    uint(4, 1),
    uint(4, sections.length),
    ...headers,
  ])
  const other = Buffer.concat([Buffer.alloc(4), uint(2, 22), guid('00f771de-1a7e-4fcb-890e-68c77e2fb44e')])
  const distance = metadata.length + 22 + other.length + 18 + 32
  const entry = Buffer.concat([uint(4, distance), uint(2, 22), guid('e47a6535-984a-4798-865e-4685a7bf8ec2')])
  const footer = Buffer.concat([uint(2, entry.length + other.length + 18), guid('96b582de-1fb2-45f7-baea-a366c55a082d')])
  return Buffer.concat([...sections.map(({ data }) => data), metadata, entry, other, footer, Buffer.alloc(32)])
}

/**
 * Builds an EFI program with the setup header of a Linux kernel, two sections in the wrong order, and a signature.
 * `counted` returns the parts that are measured.
 */
export function kernelOf(): { readonly kernel: Buffer; readonly counted: (kernel: Buffer) => readonly Buffer[] } {
  const [pe, headers] = [0x300, 0x600]
  const kernel = Buffer.alloc(headers + 0x300, 7)
  kernel.fill(0, 0, headers)
  kernel.write('MZ')
  kernel.writeUInt32LE(pe, 0x3c)
  kernel.write('HdrS', 0x202)
  kernel.writeUInt16LE(0x20f, 0x206)
  kernel.writeUInt16LE(2, 0x236)
  kernel.write('PE', pe)
  kernel.writeUInt16LE(2, pe + 6)
  kernel.writeUInt16LE(240, pe + 20)
  kernel.writeUInt16LE(0x20b, pe + 24)
  kernel.writeUInt32LE(headers, pe + 24 + 60)
  kernel.writeUInt32LE(0xabcd, pe + 24 + 64)
  kernel.writeUInt32LE(0x40, pe + 24 + 144 + 4)
  const sections = [
    [0x100, headers + 0x100],
    [0x100, headers],
  ] as const
  sections.forEach(([size, start], i) => {
    kernel.writeUInt32LE(size, pe + 24 + 240 + 40 * i + 16)
    kernel.writeUInt32LE(start, pe + 24 + 240 + 40 * i + 20)
    kernel.fill(i + 1, start, start + size)
  })
  const counted = (bytes: Buffer): readonly Buffer[] => [
    bytes.subarray(0, pe + 88),
    bytes.subarray(pe + 92, pe + 168),
    bytes.subarray(pe + 176, headers + 0x300 - 0x40),
  ]
  return { kernel, counted }
}
