import { shellQuote } from '@mosaik/core/internal'

/** Settings of the virtual machine that boots the image. */
export interface LaunchSettings {
  readonly commandLine: string
  readonly cpus: number
  /** Memory of the guest, in bytes. */
  readonly memory: number
}

/**
 * Address of Intel's quoting service on the host. Without this service, the guest cannot obtain a signed attestation
 * report.
 */
const QUOTING_SERVICE = { type: 'vsock', cid: '2', port: '4050' }

/**
 * Generates a shell script that boots the image as a TDX guest. The script expects the image's files in its own
 * directory, and passes its arguments on to QEMU.
 */
export function launcherScript({ commandLine, cpus, memory }: LaunchSettings): string {
  const guest = { 'qom-type': 'tdx-guest', id: 'tdx0', 'quote-generation-socket': QUOTING_SERVICE }
  const words = [
    'exec qemu-system-x86_64',
    '-accel kvm -cpu host',
    `-smp ${cpus} -m ${Math.round(memory / 2 ** 20)}M`,
    `-object ${shellQuote(JSON.stringify(guest))}`,
    '-machine q35,kernel-irqchip=split,confidential-guest-support=tdx0',
    '-bios firmware.fd -kernel kernel -initrd initrd',
    `-append ${shellQuote(commandLine)}`,
    // The network card gets no boot ROM, because the firmware would include the ROM in the guest's measurements.
    '-netdev user,id=net0 -device virtio-net-pci,netdev=net0,romfile=',
    '-nographic -no-reboot "$@"',
  ]
  return `#!/bin/sh\n# Boots this image as a TDX guest. Needs QEMU 10.1 or newer, and a host with TDX.\ncd "$(dirname "$0")" || exit 1\n${words.join(' \\\n  ')}\n`
}
