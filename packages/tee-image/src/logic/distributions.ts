import type { MachineProfile } from '../profile.ts'
import { alpineKeys, debianKeys, ubuntuKeys } from './signing-keys.ts'

/** The default repositories, keys and packages for building a guest image from one Linux distribution. */
export interface Distribution {
  /**
   * Repositories as in the distribution's own configuration: `URL suite component…` for Debian and Ubuntu, `URL` for
   * Alpine.
   */
  readonly repositories: readonly string[]
  /** Public keys (RSA, base64 of DER) that sign the repositories' indexes. */
  readonly keys: readonly string[]
  /** Packages that provide a shell with its tools, a kernel, and the firmware. */
  readonly packages: readonly string[]
  /** Package of the SSH server, which is added if `sshKeys` is set. */
  readonly ssh: string
  /** Describes how the distribution's firmware measures the guest at boot. */
  readonly profile: MachineProfile
}

const DEBIAN = [
  'https://deb.debian.org/debian trixie main',
  'https://deb.debian.org/debian trixie-updates main',
  'https://deb.debian.org/debian-security trixie-security main',
]
const DEBIAN_MACHINE = ['linux-image-cloud-amd64', 'ovmf']

export const distributions: Readonly<Record<'debian' | 'ubuntu' | 'alpine', Distribution>> = {
  debian: { repositories: DEBIAN, keys: debianKeys, packages: ['busybox-static', ...DEBIAN_MACHINE], ssh: 'dropbear-bin', profile: {} },
  ubuntu: {
    repositories: ['noble', 'noble-updates', 'noble-security'].map((suite) => `http://archive.ubuntu.com/ubuntu ${suite} main universe`),
    keys: ubuntuKeys,
    packages: ['busybox-static', 'linux-image-generic', 'ovmf'],
    ssh: 'dropbear-bin',
    // Ubuntu's firmware (OVMF) dates from 2024. Unlike newer firmware, it does not hash a separator event into the
    // measurement register RTMR1.
    profile: { separator: false },
  },
  // Alpine's kernels cannot run as a TDX guest, so the kernel and the firmware come from Debian.
  alpine: {
    repositories: ['https://dl-cdn.alpinelinux.org/alpine/latest-stable/main', ...DEBIAN],
    keys: [...alpineKeys, ...debianKeys],
    packages: ['busybox', ...DEBIAN_MACHINE],
    ssh: 'dropbear',
    profile: {},
  },
}
