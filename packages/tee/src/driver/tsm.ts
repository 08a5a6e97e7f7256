import { mkdir, readFile, rmdir, writeFile } from 'node:fs/promises'
import { MosaikError, type WaitOptions } from '@mosaik/core'
import { abortable, check } from '@mosaik/core/internal'
import { systemPrng } from '@mosaik/core/system'
import { checkNames } from '../logic/options.ts'
import { refuserOf } from '../logic/refusal.ts'
import type { Evidence, Platform, QuoteProvider } from '../types.ts'
import { readCertificateTable } from '../wire/certificate-table.ts'

/** The subset of `node:fs/promises` that is needed to use configfs. */
export interface TsmFiles {
  mkdir(path: string): Promise<unknown>
  rmdir(path: string): Promise<void>
  readFile(path: string): Promise<Uint8Array>
  writeFile(path: string, data: Uint8Array): Promise<void>
}

export interface TsmOptions {
  /** Path of the `tsm/report` directory in configfs. Default `/sys/kernel/config/tsm/report`. */
  readonly directory?: string
  /** File system functions. Default: those of Node.js. */
  readonly files?: TsmFiles
}

const DIRECTORY = '/sys/kernel/config/tsm/report'
const REPORT_DATA_BYTES = 64
const PLATFORMS: Readonly<Record<string, Platform>> = { tdx_guest: 'tdx', sev_guest: 'snp', arm_cca_guest: 'cca' }
/**
 * Size in bytes above which a TDX or SNP report may be CBOR-encoded. That encoding is not supported, so it has to be
 * recognized. A larger report counts as CBOR if its first byte has the high bit set, as the first byte of every CBOR
 * list or map does.
 */
const MAX_RAW_BYTES = 8 * 1024
const REASONS: Readonly<Record<string, string>> = {
  ENOENT:
    'the kernel interface for attestation (configfs-tsm) is missing; mount configfs and load the platform module, for example tdx_guest. Guests on Azure get reports through a vTPM instead, and need a QuoteProvider of their own',
  ENXIO: 'this host is not a confidential guest',
  EACCES: 'permission denied; run as root',
  EPERM: 'permission denied; run as root',
}

/**
 * Creates a provider that gets evidence from configfs-tsm. Linux 6.7 and newer offers this interface on all platforms.
 * Rejects with `ERR_TEE_UNAVAILABLE`, whose message names what is missing: configfs, the kernel module, a confidential
 * guest, or permission.
 */
export async function tsmProvider(options: TsmOptions = {}): Promise<QuoteProvider> {
  checkNames('options', options, ['directory', 'files'])
  const directory = check.text('directory', options.directory, { default: DIRECTORY })
  const files = options.files ?? { mkdir, rmdir, readFile, writeFile }
  const platform = await withEntry(directory, files, (entry) => platformOf(entry, files))
  return {
    platform,
    quote: async (reportData: Uint8Array, { signal }: WaitOptions = {}) => {
      if (!(reportData instanceof Uint8Array) || reportData.length !== REPORT_DATA_BYTES) {
        throw new MosaikError('ERR_INVALID_OPTION', `reportData is invalid: it must be a Uint8Array of ${REPORT_DATA_BYTES} bytes`)
      }
      const input = new Uint8Array(reportData)
      // An abort ends only the caller's wait. The request itself cannot be cancelled while the kernel waits for the
      // host. So `withEntry` keeps running, and removes the request's configfs directory once the host has responded.
      const evidence = withEntry(directory, files, async (entry) => readEvidence(platform, entry, files, input))
      return signal === undefined ? evidence : abortable(evidence, signal)
    },
  }
}

/**
 * Runs `work` with a new directory (entry) in configfs, through which Linux provides attestation reports. Each report
 * gets its own directory, since other processes may request reports at the same time.
 */
async function withEntry<T>(directory: string, files: TsmFiles, work: (entry: string) => Promise<T>): Promise<T> {
  const entry = `${directory}/mosaik-${systemPrng.bytes(8).toHex()}`
  try {
    await files.mkdir(entry)
    try {
      return await work(entry)
    } finally {
      await files.rmdir(entry)
    }
  } catch (cause) {
    if (MosaikError.is(cause)) throw cause
    const { code = '', message } = cause as NodeJS.ErrnoException
    throw new MosaikError('ERR_TEE_UNAVAILABLE', `no attestation report: ${REASONS[code] ?? 'the platform failed'} (${message})`, {
      cause,
    })
  }
}

async function platformOf(entry: string, files: TsmFiles): Promise<Platform> {
  const provider = text(await files.readFile(`${entry}/provider`))
  const platform = PLATFORMS[provider]
  if (platform !== undefined) return platform
  throw new MosaikError(
    'ERR_TEE_UNAVAILABLE',
    `the kernel reports the unknown attestation provider ${JSON.stringify(provider)}; expected one of ${Object.keys(PLATFORMS).join(', ')}`,
  )
}

async function readEvidence(platform: Platform, entry: string, files: TsmFiles, reportData: Uint8Array): Promise<Evidence> {
  const generation = async (): Promise<number> => Number(text(await files.readFile(`${entry}/generation`)))
  if (platform === 'snp') await setPrivilegeLevel(entry, files)
  const before = await generation()
  await files.writeFile(`${entry}/inblob`, reportData)
  const report = Uint8Array.from(await files.readFile(`${entry}/outblob`))
  // Check that the kernel has accepted the report data. It processes the data when the file `inblob` is closed, and
  // does not report a failure. Only its write counter, the file `generation`, shows whether the write took effect.
  const written = (await generation()) - before
  if (written !== 1)
    throw new MosaikError(
      'ERR_TEE_UNAVAILABLE',
      `no attestation report: the kernel counted ${written} writes of the report data instead of one`,
    )
  if (report.length === 0)
    throw new MosaikError('ERR_TEE_UNAVAILABLE', "no attestation report: the host's quoting service returned nothing")
  if (platform !== 'cca' && report.length > MAX_RAW_BYTES && (report[0] ?? 0) >= 0x80) {
    refuserOf(platform, 'report')('unsupported', 'the platform returned a CBOR-encoded report, which is not supported')
  }
  const certificates = platform === 'snp' ? readCertificateTable(await files.readFile(`${entry}/auxblob`)) : []
  return certificates.length === 0 ? { platform, report } : { platform, report, certificates }
}

/**
 * Requests the SEV-SNP report at the most privileged level (VMPL) that this guest may use.
 *
 * By default, a report is requested at level 0, the most privileged of all. The firmware refuses that request if the
 * guest itself runs at a less privileged level, for example under a Secure VM Service Module (SVSM).
 */
async function setPrivilegeLevel(entry: string, files: TsmFiles): Promise<void> {
  // The file `privlevel_floor` holds the most privileged level that this guest may request. If the file cannot be read,
  // keep the default level 0. Should the firmware refuse that level, the error appears later, when the report is read.
  const floor = await files.readFile(`${entry}/privlevel_floor`).then(text, () => '0')
  if (Number(floor) > 0) await files.writeFile(`${entry}/privlevel`, Buffer.from(floor))
}

function text(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString().trim()
}
