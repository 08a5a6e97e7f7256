import type { MachineProfile } from '../profile.ts'
import { alpineKeys, debianKeys, ubuntuKeys } from './signing-keys.ts'

/** What an image of a distribution is made of, unless options say otherwise. */
export interface Distribution {
  /** Lines as in the distribution's own configuration: `URL suite component…` of Debian and Ubuntu, `URL` of Alpine. */
  readonly repositories: readonly string[]
  /** Public keys (RSA, base64 of DER) that sign what the repositories list. */
  readonly keys: readonly string[]
  /** A shell with its tools, a kernel, and the firmware. */
  readonly packages: readonly string[]
  /** Added when somebody may log in. */
  readonly ssh: string
  /** How its firmware extends the registers. */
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
    profile: { separator: false }, // OVMF of 2024
  },
  // Alpine's kernels cannot run as a TDX guest, so that kernel and firmware are Debian's.
  alpine: {
    repositories: ['https://dl-cdn.alpinelinux.org/alpine/latest-stable/main', ...DEBIAN],
    keys: [...alpineKeys, ...debianKeys],
    packages: ['busybox', ...DEBIAN_MACHINE],
    ssh: 'dropbear',
    profile: {},
  },
}
