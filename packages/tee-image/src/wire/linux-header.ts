import { MosaikError } from '@mosaik/core'

/** Offsets in the setup header of a Linux kernel (Documentation/arch/x86/boot.rst). */
const [MAGIC, VERSION, LOADER, FLAGS, INITRD, INITRD_SIZE, HEAP_END, COMMAND_LINE, INITRD_MAX, EXTENDED_FLAGS] = [
  0x202, 0x206, 0x210, 0x211, 0x218, 0x21c, 0x224, 0x228, 0x22c, 0x236,
] as const
const HDRS = 0x53726448
const QEMU = 0xb0
const CAN_USE_HEAP = 0x80
const CAN_BE_LOADED_HIGH = 2
const SETUP_ADDRESS = 0x10000
const COMMAND_LINE_ADDRESS = 0x20000
/** Bytes reserved for the ACPI tables at the top of low memory. */
const ACPI_BYTES = 0x28000
const PAGE = 4096

/**
 * Returns a copy of the kernel whose setup header is filled in the way QEMU does it. QEMU writes the loader type, and
 * the addresses of the command line and the initrd. The initrd's address depends on its size and on the guest's memory
 * (machine type q35).
 */
export function patchKernel(kernel: Uint8Array, initrdBytes: number, memory: number): Uint8Array {
  const bytes = Buffer.from(kernel)
  if (bytes.length < 0x260 || bytes.readUInt32LE(MAGIC) !== HDRS || bytes.readUInt16LE(VERSION) < 0x20c) {
    throw new MosaikError('ERR_INVALID_OPTION', 'kernel is not a Linux kernel for x86 with boot protocol 2.12 or newer')
  }
  const lowMemory = Math.min(memory, memory >= 0xb000_0000 ? 0x8000_0000 : 0xb000_0000)
  const isFree = (bytes.readUInt16LE(EXTENDED_FLAGS) & CAN_BE_LOADED_HIGH) !== 0
  const limit = Math.min(isFree ? 0xffff_ffff : bytes.readUInt32LE(INITRD_MAX), lowMemory - ACPI_BYTES - 1)
  const initrd = Math.floor((limit - initrdBytes) / PAGE) * PAGE
  if (initrd < 0)
    throw new MosaikError(
      'ERR_INVALID_OPTION',
      `initrd has ${initrdBytes} bytes, which do not fit into ${memory} bytes of memory; raise the guest's memory, or shrink the initrd`,
    )
  bytes.writeUInt8(QEMU, LOADER)
  bytes.writeUInt8(bytes.readUInt8(FLAGS) | CAN_USE_HEAP, FLAGS)
  bytes.writeUInt16LE(COMMAND_LINE_ADDRESS - SETUP_ADDRESS - 0x200, HEAP_END)
  bytes.writeUInt32LE(COMMAND_LINE_ADDRESS, COMMAND_LINE)
  bytes.writeUInt32LE(initrd, INITRD)
  bytes.writeUInt32LE(initrdBytes, INITRD_SIZE)
  return bytes
}
