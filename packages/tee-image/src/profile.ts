import { check, MosaikError } from '@mosaik/core'

/** Describes how a TDX guest is measured at boot, which differs between versions of QEMU and of the OVMF firmware. */
export interface MachineProfile {
  /** Order in which pages are measured: `two-pass` (QEMU 8) or `interleaved` (QEMU 9 and newer). Default `interleaved`. */
  readonly mrtd?: 'two-pass' | 'interleaved'
  /**
   * `patched` if QEMU writes into the kernel's header before the firmware measures it, as QEMU 7.2 does. Default
   * `as-is` (QEMU 10).
   */
  readonly kernel?: 'as-is' | 'patched'
  /**
   * Whether the firmware hashes a separator event into the register RTMR1, as OVMF (edk2) has done since 2025. Default
   * true.
   */
  readonly separator?: boolean
  /** Memory of the guest, in bytes. It affects the measurement only with `kernel: 'patched'`. Default 2 GiB. */
  readonly memory?: number
}

const NAMES: readonly (keyof MachineProfile)[] = ['mrtd', 'kernel', 'separator', 'memory']
const DEFAULT_MEMORY = 2 ** 31

/** Validates a profile and fills in its defaults. Throws `ERR_INVALID_OPTION`. */
export function checkProfile(profile: MachineProfile = {}): Required<MachineProfile> {
  const unknown = Object.keys(check.options('profile', profile)).find((name) => !(NAMES as readonly string[]).includes(name))
  if (unknown !== undefined) {
    throw new MosaikError('ERR_INVALID_OPTION', `profile has no option ${JSON.stringify(unknown)}; it takes ${NAMES.join(', ')}`)
  }
  const mrtd = check.oneOf('profile.mrtd', profile.mrtd, ['interleaved', 'two-pass'], { default: 'interleaved' })
  const kernel = check.oneOf('profile.kernel', profile.kernel, ['as-is', 'patched'], { default: 'as-is' })
  const separator = check.boolean('profile.separator', profile.separator, { default: true })
  const memory = check.integer('profile.memory', profile.memory, { min: 2 ** 26, default: DEFAULT_MEMORY })
  return { mrtd, kernel, separator, memory } as Required<MachineProfile>
}
