import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { createTeeTicket } from '../../../packages/tee/src/ticket.ts'
import type { TdxCollateral } from '@mosaik/tee'
import { createMockTee } from '@mosaik/tee/testing'
import { generateSecretKey, peerIdOf, uniqueId } from '@mosaik/node'
import { TIME_FACTOR } from '../../../tools/test/time.ts'
import { firmwareOf, kernelOf } from '../../../packages/tee-image/test/support/files.ts'
import { debOf } from '../../../packages/tee-image/test/support/packages.ts'
import { pcsOf } from '../../../packages/tee/test/support/services.ts'
import { tdxCollateral, vector } from '../../../packages/tee/test/vectors.ts'
import { writeBundle } from '../../../packages/tee/src/wire/collateral.ts'

vi.setConfig({ testTimeout: 60_000 * TIME_FACTOR })
const PROGRAM = fileURLToPath(new URL('../src/main.ts', import.meta.url))
const VECTORS = fileURLToPath(new URL('../../../packages/tee/test/vectors/tdx/', import.meta.url))
const QUOTE = join(VECTORS, 'phala-v4-uptodate.quote')
const AT = ['--at', '2025-07-18T00:00:00Z']

let room: string
let bundle: string

beforeAll(async () => {
  room = await mkdtemp(join(tmpdir(), 'mosaik-tee-'))
  bundle = join(room, 'bundle')
  await writeFile(bundle, writeBundle(new Map([['tdx b0c06f000000 platform', tdxCollateral('phala-v4-uptodate')]])))
})
afterAll(() => rm(room, { recursive: true, force: true }))

interface Ended {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

function tee(words: readonly string[], input?: Uint8Array): Promise<Ended> {
  return new Promise((resolve) => {
    const child = execFile(process.execPath, ['--conditions=@mosaik/source', PROGRAM, ...words], (error, stdout, stderr) => {
      resolve({ code: error === null ? 0 : Number(error.code), stdout, stderr })
    })
    child.stdin?.end(input)
  })
}

it('inspects a quote from the standard input', async () => {
  const { code, stdout, stderr } = await tee(['inspect', '-'], vector('tdx/coco-v4-debug.quote'))
  expect([code, stderr]).toEqual([0, ''])
  expect(stdout).toMatch(/^platform +tdx\nversion +4\nreportData +[0-9a-f]{128}\ndebug +true\nmrtd +[0-9a-f]{96}\n/)
})

it('reads evidence as hex and base64, and rejects input that is not evidence', async () => {
  const quote = Buffer.from(vector('tdx/coco-v4-debug.quote'))
  const lines = (quote.toString('base64').match(/.{1,76}/g) ?? []).join('\r\n')
  for (const text of [`${quote.toString('hex')}\n`, lines]) {
    expect(await tee(['inspect', '-'], Buffer.from(text))).toMatchObject({ code: 0, stdout: expect.stringMatching(/^debug +true$/m) })
  }
  const none = { code: 1, stderr: expect.stringContaining('is neither a TDX quote, an SNP report (1184 bytes), a CCA token nor a ticket') }
  const wrong = ['', '{}', Buffer.from(vector('snp/coco-milan.report')).subarray(0, 1000)]
  for (const bytes of wrong) expect(await tee(['inspect', '-'], Buffer.from(bytes as string))).toMatchObject(none)
  const endless = await tee(['inspect', '/dev/zero'])
  expect(endless).toMatchObject({ code: 2, stderr: expect.stringContaining('the input has more than 1048576 bytes') })
})

it('verifies a quote, with an event for programs', async () => {
  const { code, stdout, stderr } = await tee(['verify', QUOTE, '--bundle', bundle, ...AT, '--json'])
  expect([code, stderr]).toEqual([0, ''])
  expect(JSON.parse(stdout)).toMatchObject({
    event: 'verified',
    status: 'UpToDate',
    fmspc: 'b0c06f000000',
    validUntil: '2025-07-19T10:00:35.000Z',
  })
})

it.each<[string, readonly string[], number, string]>([
  [
    'another program',
    ['--expect', `mrtd=${'00'.repeat(48)}`, ...AT],
    1,
    "mosaik-tee: TDX quote refused (wrong-measurement): the guest's measurement mrtd is 91eb2b44",
  ],
  ['old collateral', [], 1, 'mosaik-tee: TDX quote refused (stale-collateral): '],
  ['a register that is none', ['--expect', 'mrdt=00', ...AT], 2, 'mosaik-tee: policy.measurements has no option "mrdt"'],
  ['a time that is none', ['--at', 'now'], 2, 'Pass a time like'],
  ['flags of a node', ['--peers', 'x'], 2, "unknown option '--peers'"],
])('refuses %s', async (_, words, code, stderr) => {
  expect(await tee(['verify', QUOTE, '--bundle', bundle, ...words])).toMatchObject({
    code,
    stdout: '',
    stderr: expect.stringContaining(stderr),
  })
})

it('refuses a quote without collateral, and a file that is not there', async () => {
  expect(await tee(['verify', QUOTE])).toMatchObject({ code: 1, stderr: expect.stringContaining('(no-collateral)') })
  expect(await tee(['verify', join(room, 'nothing')])).toMatchObject({ code: 2, stderr: expect.stringContaining('cannot be read: ENOENT') })
})

it('verifies reports of SNP, tokens of CCA, and tickets', async () => {
  const path = (name: string): string => fileURLToPath(new URL(`../../../packages/tee/test/vectors/${name}`, import.meta.url))
  const token = await tee(['verify', path('cca/veraison-tf-rmm.cbor'), '--key', path('cca/veraison-tf-rmm.platform-pub.pem')])
  expect(token).toMatchObject({ code: 0, stdout: expect.stringMatching(/^platform +cca$/m), stderr: '' })
  expect(await tee(['verify', path('cca/veraison-tf-rmm.cbor')])).toMatchObject({ code: 2, stderr: expect.stringContaining('set --key') })
  const report = await tee(['verify', path('snp/coco-milan.report')])
  expect(report).toMatchObject({ code: 1, stderr: expect.stringContaining('SNP report refused (no-collateral)') })
  const claims = { peerId: peerIdOf(generateSecretKey()), networkId: uniqueId('tee'), quotedAt: 0, expiresAt: 1 }
  const { data } = createTeeTicket(
    claims,
    { platform: 'tdx', report: vector('tdx/phala-v4-uptodate.quote') },
    tdxCollateral('phala-v4-uptodate'),
  )
  await writeFile(join(room, 'ticket'), data)
  expect(await tee(['verify', join(room, 'ticket'), ...AT])).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/^status +UpToDate$/m),
  })
})

it('fetches collateral, for now or for later', async () => {
  const mock = createMockTee()
  const evidence = await mock.provider.quote(new Uint8Array(64))
  await using service = await pcsOf(() => mock.collateral.find(evidence) as TdxCollateral)
  const [quote, root, fetched] = [join(room, 'mock.quote'), join(room, 'mock.root'), join(room, 'mock.bundle')]
  await Promise.all([writeFile(quote, evidence.report), writeFile(root, mock.roots[0] ?? '')])
  expect(await tee(['verify', quote, '--root', root, '--online', '--url', service.url])).toMatchObject({ code: 0, stderr: '' })
  expect(await tee(['collateral', quote, '--out', fetched, '--url', service.url])).toMatchObject({ code: 0, stderr: '' })
  const asked = service.asked.length
  expect(await tee(['verify', quote, '--root', root, '--bundle', fetched])).toMatchObject({ code: 0, stderr: '' })
  expect([asked, service.asked.length]).toEqual([8, 8])
})

it('measures the files that a guest boots', async () => {
  const [firmware, kernel, initrd] = ['firmware', 'kernel', 'initrd'].map((name) => join(room, name)) as [string, string, string]
  await Promise.all([writeFile(firmware, firmwareOf([])), writeFile(kernel, kernelOf().kernel), writeFile(initrd, 'initrd')])
  const words = ['--firmware', firmware, '--kernel', kernel, '--initrd', initrd]
  const { code, stdout } = await tee(['image', 'measure', ...words, '--append', 'console=ttyS0'])
  expect([code, stdout]).toEqual([0, expect.stringMatching(/^mrtd +[0-9a-f]{96}\nrtmr1 +[0-9a-f]{96}\nrtmr2 +[0-9a-f]{96}\n$/)])
  expect(await tee(['image', 'measure', ...words, '--profile', 'kernal=patched'])).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('profile has no option "kernal"'),
  })
  expect(await tee(['image', 'measure'])).toMatchObject({ code: 2, stderr: expect.stringContaining('firmware is missing; set --firmware') })
})

it('builds an image from packages', async () => {
  const [packages, entry, out] = ['packages', 'program', 'image'].map((name) => join(room, name)) as [string, string, string]
  await mkdir(packages)
  await Promise.all([
    writeFile(join(packages, 'busybox.deb'), await debOf('busybox-static', '1', { './usr/bin/busybox': 'busybox' })),
    writeFile(join(packages, 'kernel.deb'), await debOf('linux-image', '1', { './boot/vmlinuz-1': kernelOf().kernel })),
    writeFile(join(packages, 'ovmf.deb'), await debOf('ovmf', '1', { './usr/share/ovmf/OVMF.fd': firmwareOf([]) })),
    writeFile(entry, 'a static program'),
  ])
  const words = ['image', 'build', '--packages', packages, '--entry', entry, '--env', 'NAME=a=b', '--out', out, '--json']
  const { code, stdout, stderr } = await tee(words)
  expect([code, stderr]).toEqual([0, ''])
  const { measurements } = JSON.parse(stdout) as { readonly measurements: object }
  expect(JSON.parse(await readFile(join(out, 'measurements.json'), 'utf8'))).toEqual(measurements)
  expect(await readFile(join(out, 'initrd'), 'latin1')).toContain("export NAME='a=b'\n")
  expect(await tee(['image', 'build', '--rootfs', entry])).toMatchObject({ code: 2, stderr: expect.stringContaining('output is missing') })
})

it('explains why this machine cannot produce a quote', async () => {
  const { code, stdout, stderr } = await tee(['quote'])
  // The command succeeds only on a confidential guest.
  if (code === 0) expect(stdout.length).toBeGreaterThan(0)
  else expect([code, stderr]).toEqual([1, expect.stringContaining('mosaik-tee: no attestation report: ')])
})
