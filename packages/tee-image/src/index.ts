/**
 * Builds images for TDX guests, and predicts a guest's measurement registers from the files that it boots. Use the
 * predicted values in attestation policies.
 *
 * ```ts
 * import { readFile } from 'node:fs/promises'
 * import { measureBoot, measureFirmware } from '@mosaik/tee-image'
 *
 * const [firmware, kernel, initrd] = await Promise.all(['OVMF.fd', 'vmlinuz', 'initrd'].map((file) => readFile(file)))
 * const { rtmr1, rtmr2 } = measureBoot({ kernel, initrd, commandLine: 'console=ttyS0' })
 * const policy = { measurements: { mrtd: measureFirmware(firmware), rtmr1, rtmr2 } }
 * ```
 *
 * @module
 */
export { buildImage } from './image.ts'
export type { Image, ImageOptions } from './image.ts'
export { measureBoot, measureFirmware } from './measure.ts'
export type { Boot, BootMeasurements } from './measure.ts'
export type { MachineProfile } from './profile.ts'
