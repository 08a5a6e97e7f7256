import { copyFile, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync, zstdCompressSync } from 'node:zlib'
import { buildImage } from '@mosaik/tee-image'
import type { ImageOptions } from '@mosaik/tee-image'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { readCpio } from './support/cpio.ts'
import { firmwareOf, kernelOf } from './support/files.ts'
import { apkOf, apkRepository, aptRepository, debOf, newSigner } from './support/packages.ts'
import { serveFiles } from './support/server.ts'
import type { FileServer } from './support/server.ts'

// The test serves its own repositories on loopback, with small packages that have the names, paths and formats of the
// real ones.

const signer = newSigner()
const served = new Map<string, Buffer>()
let room: string
let server: FileServer
let options: ImageOptions
let apt: Record<string, Buffer>

beforeAll(async () => {
  room = await mkdtemp(join(tmpdir(), 'mosaik-image-'))
  server = await serveFiles(served)
  const moduleOf = (needs: string): Buffer => Buffer.from(`\0license=GPL\0depends=${needs}\0name=x\0`)
  const modules = 'usr/lib/modules/6.12/kernel/drivers'
  apt = {
    'busybox-static_1_amd64.deb': await debOf('busybox-static', '1', {
      './usr/bin/busybox': 'busybox',
      './usr/share/doc/busybox/copyright': '',
    }),
    'ovmf_1_all.deb': await debOf('ovmf', '1', { './usr/share/ovmf/OVMF.fd': firmwareOf([]), './usr/share/OVMF/OVMF_CODE_4M.fd': 'other' }),
    'linux-image-cloud-amd64_6.12_amd64.deb': await debOf('linux-image-cloud-amd64', '6.12', {}),
    'linux-image-6.12_6.12_amd64.deb': await debOf('linux-image-6.12', '6.12', {
      './boot/vmlinuz-6.12': kernelOf().kernel,
      './boot/config-6.12': 'CONFIG',
      [`./${modules}/net/virtio_net.ko.gz`]: gzipSync(moduleOf('net_failover')),
      [`./${modules}/net/net_failover.ko.zst`]: zstdCompressSync(moduleOf('failover')),
      [`./${modules}/net/failover.ko`]: moduleOf(''),
      [`./${modules}/virt/tdx-guest.ko`]: moduleOf('tsm'),
      [`./${modules}/virt/tsm.ko`]: moduleOf(''),
      [`./${modules}/sound/snd.ko`]: moduleOf(''),
      './usr/lib/modules/6.12/modules.builtin': 'kernel/net/packet/af_packet.ko\n',
    }),
    'dropbear-bin_1_amd64.deb': await debOf('dropbear-bin', '1', { './usr/sbin/dropbear': 'dropbear' }),
  }
  await writeFile(join(room, 'program'), 'a static program')
})
afterAll(async () => {
  await server[Symbol.asyncDispose]()
  await rm(room, { recursive: true, force: true })
})

beforeEach(async () => {
  const fields = {
    'linux-image-cloud-amd64_6.12_amd64.deb': 'Depends: linux-image-6.12 (= 6.12)',
    'linux-image-6.12_6.12_amd64.deb': 'Depends: kmod, linux-base',
  }
  served.clear()
  for (const [path, bytes] of aptRepository(apt, fields, signer.privateKey, { validUntil: 'Fri, 31 Dec 9999 00:00:00 UTC' }))
    served.set(path, bytes)
  options = {
    base: 'debian',
    entry: join(room, 'program'),
    output: await mkdtemp(join(room, 'out-')),
    repositories: [`${server.url}/apt stable main`],
    repositoryKeys: [signer.pem],
  }
  server.takeAsked()
})

const initrdOf = async (image: { readonly initrd: string }): Promise<ReturnType<typeof readCpio>> => readCpio(await readFile(image.initrd))

it('a distribution brings shell, kernel with its modules, and firmware', async () => {
  const image = await buildImage(options)
  const files = await initrdOf(image)
  const modules = 'usr/lib/modules/6.12/kernel/drivers'
  expect([...files.keys()].filter((path) => path.startsWith('usr/') && files.get(path)?.mode !== 0o40755)).toEqual(
    [
      'usr/bin/busybox',
      'usr/bin/sh',
      'usr/lib/modules/6.12/modules.builtin',
      'usr/lib/modules/6.12/modules.dep',
      `${modules}/net/failover.ko`,
      `${modules}/net/net_failover.ko`,
      `${modules}/net/virtio_net.ko`,
      `${modules}/virt/tdx-guest.ko`,
      `${modules}/virt/tsm.ko`,
      'usr/lib/mosaik/dhcp',
      'usr/lib/mosaik/program',
      'usr/sbin',
    ].toSorted(),
  )
  const list = files.get('usr/lib/modules/6.12/modules.dep')?.data.toString() ?? ''
  expect(list).toContain('kernel/drivers/net/virtio_net.ko: kernel/drivers/net/net_failover.ko kernel/drivers/net/failover.ko\n')
  expect(files.get('init')?.data.toString()).toMatch(/modprobe 'virtio_net'.*\n.*modprobe 'tdx_guest'/)
  expect([await readFile(image.kernel), await readFile(image.firmware)]).toEqual([kernelOf().kernel, firmwareOf([])])
})

it('is the same again, without downloads, and on a machine that has only the packages', async () => {
  const first = await buildImage(options)
  expect(server.takeAsked()).toHaveLength(6)
  const again = await buildImage(options)
  expect([server.takeAsked(), again.measurements]).toEqual([[], first.measurements])

  const lock = join(options.output, 'image.lock.json')
  const elsewhere = await buildImage({ ...options, output: join(room, 'elsewhere'), packages: join(options.output, 'packages'), lock })
  expect(server.takeAsked()).toEqual([])
  expect(await readFile(elsewhere.initrd)).toEqual(await readFile(first.initrd))
  // The lock file alone reproduces the same files.
  const fresh = await buildImage({ ...options, output: join(room, 'fresh'), lock })
  expect(server.takeAsked().every((path) => path.startsWith('/apt/pool/'))).toBe(true)
  expect(fresh.measurements).toEqual(first.measurements)
})

it('an SSH server is included only if sshKeys is set', async () => {
  const files = await initrdOf(await buildImage({ ...options, sshKeys: ['ssh-ed25519 AAAA ann'] }))
  expect(files.get('root/.ssh/authorized_keys')).toMatchObject({ mode: 0o100600, data: Buffer.from('ssh-ed25519 AAAA ann\n') })
  expect([files.has('usr/bin/dropbear'), files.get('init')?.data.toString().includes('dropbear -R -s')]).toEqual([true, true])
  await expect(buildImage({ ...options, output: join(room, 'open') })).resolves.toBeDefined()
})

it('Ubuntu has kernels of another name, and Alpine a format of its own and kernels of Debian', async () => {
  const withGeneric = { ...apt, 'linux-image-generic_6.12_amd64.deb': await debOf('linux-image-generic', '6.12', {}) }
  const fields = {
    'linux-image-generic_6.12_amd64.deb': 'Depends: linux-image-6.12',
    'linux-image-cloud-amd64_6.12_amd64.deb': 'Depends: linux-image-6.12',
  }
  for (const [path, bytes] of aptRepository(withGeneric, fields, signer.privateKey)) served.set(path, bytes)
  const ubuntu = await buildImage({ ...options, base: 'ubuntu', output: join(room, 'ubuntu') })
  expect((await initrdOf(ubuntu)).has('usr/bin/busybox')).toBe(true)

  const packages = {
    'busybox-1.37.0-r1.apk': await apkOf('busybox', '1.37.0-r1', { 'bin/busybox': 'of Alpine' }),
    'musl-1.2-r0.apk': await apkOf('musl', '1.2-r0', { 'lib/ld-musl-x86_64.so.1': 'musl' }),
  }
  const relations = {
    'busybox-1.37.0-r1.apk': 'D:so:libc.musl-x86_64.so.1 !busybox-initscripts',
    'musl-1.2-r0.apk': 'p:so:libc.musl-x86_64.so.1=1',
  }
  for (const [path, bytes] of await apkRepository(packages, relations, signer.privateKey)) served.set(path, bytes)
  const repositories = [`${server.url}/apk`, ...(options.repositories ?? [])]
  const alpine = await initrdOf(await buildImage({ ...options, base: 'alpine', output: join(room, 'alpine'), repositories }))
  expect(alpine.get('usr/bin/busybox')?.data.toString()).toBe('of Alpine')
  expect(alpine.has('usr/lib/ld-musl-x86_64.so.1')).toBe(true)
})

it('files that are not the locked ones are refused', async () => {
  await buildImage(options)
  const [packages, lock] = [join(options.output, 'packages'), join(options.output, 'image.lock.json')]
  const build = (changed: Partial<ImageOptions>): Promise<unknown> =>
    buildImage({ ...options, output: join(room, 'locked'), lock, ...changed })
  await expect(build({ base: 'ubuntu' })).rejects.toMatchObject({
    code: 'ERR_INVALID_OPTION',
    message: expect.stringContaining('is for base debian') as string,
  })
  await expect(build({ sshKeys: ['key'] })).rejects.toMatchObject({
    code: 'ERR_INVALID_OPTION',
    message: expect.stringContaining('has no package dropbear-bin') as string,
  })
  const other = await debOf('busybox-static', '1', { './usr/bin/busybox': 'another' })
  served.set('/apt/pool/busybox-static_1_amd64.deb', other)
  await expect(build({})).rejects.toMatchObject({
    code: 'ERR_PACKAGE',
    message: expect.stringContaining('differs from the one in the index or lock file') as string,
  })

  const given = join(room, 'given')
  await mkdir(given)
  await Promise.all((await readdir(packages)).map((name) => copyFile(join(packages, name), join(given, name))))
  await writeFile(join(given, 'busybox-static_1_amd64.deb'), other)
  await expect(build({ packages: given })).rejects.toMatchObject({
    code: 'ERR_PACKAGE',
    message: expect.stringContaining('busybox-static 1 has a different checksum than version 1') as string,
  })
  await rm(join(given, 'busybox-static_1_amd64.deb'))
  await expect(build({ packages: given })).rejects.toMatchObject({
    code: 'ERR_PACKAGE',
    message: expect.stringContaining('busybox-static 1 is missing, although') as string,
  })
  await writeFile(lock, '{}')
  await expect(build({})).rejects.toMatchObject({
    code: 'ERR_INVALID_OPTION',
    message: expect.stringContaining('delete it to select the packages again') as string,
  })
})

it('repositories are verified by their signatures, and packages by the checksums in the index', async () => {
  const build = (changed: Partial<ImageOptions> = {}): Promise<unknown> => buildImage({ ...options, ...changed })
  const refused = (code: string, message: string): object => ({ code, message: expect.stringContaining(message) as string })
  await expect(build({ repositoryKeys: [newSigner().pem] })).rejects.toMatchObject(
    refused('ERR_PACKAGE', 'the package index is not signed by a known key'),
  )
  await expect(build({ repositoryKeys: ['key'] })).rejects.toMatchObject(
    refused('ERR_INVALID_OPTION', 'repositoryKeys[0] is not a public key'),
  )
  await expect(build({ repositories: [`${server.url}/apt stable contrib`] })).rejects.toMatchObject(
    refused('ERR_PACKAGE', 'no component contrib'),
  )
  await expect(build({ repositories: [`${server.url}/none stable main`] })).rejects.toMatchObject(
    refused('ERR_UNREACHABLE', 'returned status 404'),
  )
  const release = '/apt/dists/stable/InRelease'
  served.set(release.replace('stable', 'testing'), served.get(release) as Buffer)
  await expect(build({ repositories: [`${server.url}/apt testing main`] })).rejects.toMatchObject(
    refused('ERR_PACKAGE', 'the release file is for stable, not for testing'),
  )
  const packages = { 'busybox-1-r0.apk': await apkOf('busybox', '1-r0', {}) }
  for (const [path, bytes] of await apkRepository(packages, {}, newSigner().privateKey)) served.set(path, bytes)
  await expect(build({ repositories: [`${server.url}/apk`] })).rejects.toMatchObject(
    refused('ERR_PACKAGE', 'the package index is not signed by a known key'),
  )
  served.set('/apt/pool/ovmf_1_all.deb', Buffer.from('other'))
  await expect(build()).rejects.toMatchObject(refused('ERR_PACKAGE', 'differs from the one in the index or lock file'))
  served.set('/apt/dists/stable/main/binary-amd64/Packages.gz', gzipSync(''))
  await expect(build()).rejects.toMatchObject(refused('ERR_PACKAGE', 'package list differs from the one in the release file'))
  const old = aptRepository(apt, {}, signer.privateKey, { validUntil: 'Tue, 01 Dec 2020 00:00:00 UTC' })
  served.set(release, old.get(release) as Buffer)
  await expect(build()).rejects.toMatchObject(refused('ERR_PACKAGE', 'it was valid until Tue, 01 Dec 2020'))
  await expect(build({ base: 'fedora' as 'debian' })).rejects.toMatchObject(refused('ERR_INVALID_OPTION', 'base is "fedora"'))
})

it('modules that the kernel does not have are named', async () => {
  await expect(buildImage({ ...options, modules: ['snd', 'af-packet', 'zfs'] })).rejects.toMatchObject({
    code: 'ERR_INVALID_OPTION',
    message: 'the modules option names zfs, which the kernel does not have',
  })
  const files = await initrdOf(await buildImage({ ...options, modules: ['snd', 'af-packet'] }))
  expect(files.has('usr/lib/modules/6.12/kernel/drivers/sound/snd.ko')).toBe(true)
})
