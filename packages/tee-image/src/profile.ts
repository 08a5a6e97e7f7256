import { MosaikError } from '@mosaik/core'
import { check } from '@mosaik/core/internal'

/** Describes how a TDX guest is measured at boot, which differs between versions of QEMU and of the OVMF firmware. */
export interface MachineProfile {
  /** Order in which pages are measured: `two-pass` (QEMU 8) or `interleaved` (QEMU 9 and newer). Default `interleaved`. */
  readonly mrtd?: 'two-pass' | 'interleaved'
  /**
   * Whether QEMU modifies the kernel's header before the firmware measures the kernel. Use `patched` if it does (QEMU
   * 7.2), and `as-is` if it does not (QEMU 10). Default `as-is`.
   */
  readonly kernel?: 'as-is' | 'patched'
  /**
   * Whether the firmware hashes a separator (four zero bytes) into the measurement register RTMR1 during boot. The OVMF
   * (edk2) firmware has done so since 2025. Default true.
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
