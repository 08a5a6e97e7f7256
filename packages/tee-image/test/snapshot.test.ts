import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buildImage } from '@mosaik/tee-image'
import type { ImageOptions } from '@mosaik/tee-image'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { firmwareOf, kernelOf } from './support/files.ts'
import { aptRepository, debOf, newSigner } from './support/packages.ts'

// `fetch` is replaced by a model of Ubuntu's servers: the current archive, and a snapshot of it for any time.

const ARCHIVE = 'http://archive.ubuntu.com/ubuntu'
const UPDATE = '20260401T000000Z'
const signer = newSigner()

/** Files of the archive with this version of busybox, by their paths below its root. */
async function archiveWith(version: string): Promise<ReadonlyMap<string, Buffer>> {
  const packages = {
    [`busybox-static_${version}_amd64.deb`]: await debOf('busybox-static', version, { './usr/bin/busybox': version }),
    'ovmf_1_all.deb': await debOf('ovmf', '1', { './usr/share/ovmf/OVMF.fd': firmwareOf([]) }),
    'linux-image-generic_1_amd64.deb': await debOf('linux-image-generic', '1', { './boot/vmlinuz-6.8': kernelOf().kernel }),
  }
  const suites = ['noble', 'noble-updates', 'noble-security'].map((suite) =>
    aptRepository(packages, {}, signer.privateKey, { suite, components: ['main', 'universe'] }),
  )
  return new Map(suites.flatMap((files) => [...files]))
}

const [before, after] = [await archiveWith('1'), await archiveWith('2')]
let directory: string
let now: string

function setTime(time: string): void {
  vi.setSystemTime(time)
  now = time.replaceAll(/[-:]/g, '')
}

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'mosaik-image-'))
  await writeFile(join(directory, 'program'), 'a static program')
  setTime('2026-03-01T03:04:05Z')
  vi.stubGlobal('fetch', async (url: string) => {
    const [, time = now, path] =
      /^(?:https:\/\/snapshot\.ubuntu\.com\/ubuntu\/(\d{8}T\d{6}Z)|http:\/\/archive\.ubuntu\.com\/ubuntu)(\/.*)$/.exec(url) ?? []
    const body = (time < UPDATE ? before : after).get(`/apt${path}`)
    return new Response(body && Uint8Array.from(body), { status: body === undefined ? 404 : 200 })
  })
})

afterEach(async () => {
  vi.unstubAllGlobals()
  vi.useRealTimers()
  await rm(directory, { recursive: true, force: true })
})

/** Builds into a new directory, so that all packages are downloaded. */
async function build(lock: string, options: Partial<ImageOptions> = {}): Promise<object> {
  const paths = { entry: join(directory, 'program'), lock: join(directory, lock), output: await mkdtemp(join(directory, 'out-')) }
  return (await buildImage({ base: 'ubuntu', repositoryKeys: [signer.pem], ...paths, ...options })).measurements
}

it('an image can be built again after the archive has removed its packages', async () => {
  const first = await build('lock')
  expect(await readFile(join(directory, 'lock'), 'utf8')).toContain(
    '"https://snapshot.ubuntu.com/ubuntu/20260301T030000Z/pool/busybox-static_1_amd64.deb"',
  )
  setTime('2026-06-01T00:00:00Z')
  expect(await build('lock')).toEqual(first)
  expect(await build('by time', { snapshot: '20260302T000000Z' })).toEqual(first)
  expect(await build('updated')).not.toEqual(first)
})

it('a lock that names the current archive works while the packages are there, and afterwards with a snapshot', async () => {
  const first = await build('lock', { repositories: [`${ARCHIVE} noble main`] })
  expect(await readFile(join(directory, 'lock'), 'utf8')).toContain(`"${ARCHIVE}/pool/busybox-static_1_amd64.deb"`)
  expect(await build('lock')).toEqual(first)
  setTime('2026-06-01T00:00:00Z')
  await expect(build('lock')).rejects.toThrow('set snapshot to the time of the first build')
  expect(await build('lock', { snapshot: '20260301T000000Z' })).toEqual(first)
})

it.each(['2026-03-01', '20260230T000000Z', '20270101T000000Z', 'yesterday'])('refuses the snapshot %s', async (snapshot) => {
  await expect(build('lock', { snapshot })).rejects.toThrow(
    `snapshot is "${snapshot}"; it must be a past time in UTC, like 20260301T030000Z`,
  )
})

it('refuses a snapshot for another distribution', async () => {
  await expect(build('lock', { base: 'debian', snapshot: '20260301T000000Z' })).rejects.toThrow("only to the base 'ubuntu'")
})
