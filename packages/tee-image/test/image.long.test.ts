import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buildImage, measureBoot, measureFirmware } from '@mosaik/tee-image'
import type { ImageOptions } from '@mosaik/tee-image'
import { packTar } from 'modern-tar'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { firmwareOf, kernelOf } from './support/files.ts'
import { readCpio } from './support/cpio.ts'

let room: string
let options: ImageOptions

beforeAll(async () => {
  room = await mkdtemp(join(tmpdir(), 'mosaik-image-'))
  const at = (name: string): string => join(room, name)
  const rootfs = await packTar([
    { header: { name: './usr/lib/', type: 'directory', size: 0 } },
    { header: { name: './lib', type: 'symlink', linkname: 'usr/lib', size: 0 } },
    { header: { name: './usr/bin/sh', size: 2, mode: 0o755 }, body: 'sh' },
  ])
  await Promise.all([
    writeFile(at('rootfs.tar'), rootfs),
    writeFile(at('program'), 'a static program'),
    writeFile(at('kernel'), kernelOf().kernel),
    writeFile(at('firmware'), firmwareOf([])),
  ])
  options = { base: { rootfs: at('rootfs.tar') }, entry: at('program'), output: at('out'), kernel: at('kernel'), firmware: at('firmware') }
})
afterAll(() => rm(room, { recursive: true, force: true }))

it('writes the same bytes each time, and the registers that they make', async () => {
  const more = { args: ["it's"], env: { NAME: 'a $value' }, files: { '/lib/extra': join(room, 'program') }, modules: ['tdx_guest'] }
  const image = await buildImage({ ...options, ...more })
  const again = await buildImage({ ...options, ...more, output: join(room, 'again') })
  const [initrd, kernel, firmware] = await Promise.all([image.initrd, image.kernel, image.firmware].map((path) => readFile(path)))
  expect(await readFile(again.initrd)).toEqual(initrd)
  const { rtmr1, rtmr2 } = measureBoot({ kernel: kernel as Buffer, initrd: initrd as Buffer, commandLine: 'console=ttyS0' })
  expect(image.measurements).toEqual({ mrtd: measureFirmware(firmware as Buffer), rtmr1, rtmr2 })
  expect(JSON.parse(await readFile(join(room, 'out/measurements.json'), 'utf8'))).toEqual(image.measurements)
  expect(await readFile(image.launcher, 'utf8')).toContain("-append 'console=ttyS0'")

  const files = readCpio(initrd as Buffer)
  expect([...files.keys()]).toEqual([
    'init',
    'lib',
    'usr',
    'usr/bin',
    'usr/bin/sh',
    'usr/lib',
    'usr/lib/extra',
    'usr/lib/mosaik',
    'usr/lib/mosaik/dhcp',
    'usr/lib/mosaik/program',
  ])
  expect(files.get('usr/lib/extra')?.data.toString()).toBe('a static program')
  const script = files.get('init')?.data.toString() ?? ''
  expect(script).toContain("modprobe 'tdx_guest'")
  expect(script).toContain("export NAME='a $value'\n'/usr/lib/mosaik/program' 'it'\\''s'\n")
})

it('puts a script beside the Node.js that runs this', async () => {
  await writeFile(join(room, 'program.mjs'), '')
  const { initrd } = await buildImage({ ...options, entry: join(room, 'program.mjs') })
  const files = readCpio(await readFile(initrd))
  expect(files.get('usr/lib/mosaik/node')?.data.length).toBe((await readFile(process.execPath)).length)
  expect([...files.keys()].some((path) => /^(?:usr\/)?lib.*\/libc\.so/.test(path))).toBe(true)
})

it.each<[string, object]>([
  ['buildImage has no option "kernal"', { kernal: '' }],
  ['base.rootfs is missing', { base: undefined }],
  ['base.rootfs cannot be read', { base: { rootfs: import.meta.filename } }],
  ['kernel cannot be read: ENOENT', { kernel: '/nowhere' }],
  ['env has the name "A-B"', { env: { 'A-B': '' } }],
  ['profile has no option "mtrd"', { profile: { mtrd: '' } }],
])('refuses what cannot be built: %s', async (message, changed) => {
  await expect(buildImage({ ...options, ...changed })).rejects.toMatchObject({
    code: 'ERR_INVALID_OPTION',
    message: expect.stringContaining(message) as string,
  })
})

it('refuses a program for another processor', async () => {
  const arm = join(room, 'arm')
  await writeFile(arm, Buffer.from('\u007fELF\u0002\u0001\u0001'.padEnd(16, '\0') + '\u0002\0\u00b7\0', 'latin1'))
  await expect(buildImage({ ...options, entry: arm })).rejects.toMatchObject({
    code: 'ERR_INVALID_OPTION',
    message: 'entry is not a program for x86-64, the architecture of TDX guests',
  })
})
