import * as fc from 'fast-check'
import { createPublicKey } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { decompressed, unpackPackage } from '../src/driver/unpack.ts'
import { choosePackages, compareVersions, type Listed } from '../src/logic/packages.ts'
import { verifiedText } from '../src/wire/clearsigned.ts'
import { apkOf, debOf } from './support/packages.ts'

describe('versions', () => {
  // From the newest to the oldest; dpkg orders them in the same way.
  const ordered = [
    '1:0.1',
    '6.12.117-2',
    '6.12.117-1',
    '6.12.9-1',
    '2.0+b1',
    '2.0a',
    '2.0-1+deb13u1',
    '2.0-1',
    '2.0',
    '2.0~rc1',
    '2.0~~',
    '1.10',
    '1.9',
  ]

  it('are ordered as Debian orders them', () => {
    expect(ordered.toReversed().toSorted((a, b) => compareVersions(b, a))).toEqual(ordered)
    expect(compareVersions('0:1.0', '1.0')).toBe(0)
  })
})

describe('the packages of an image', () => {
  const listed = (name: string, version: string, more: Partial<Listed> = {}): Listed => {
    const url = `${name}_${version}`
    return { format: 'deb', name, version, url, checksum: '', provides: [], needs: [], ...more }
  }
  const all = [
    listed('busybox', '1', { format: 'apk', needs: [['so:libc']] }),
    listed('musl', '1', { format: 'apk', provides: ['so:libc'] }),
    listed('busybox', '9'),
    listed('linux-image', '1', { needs: [['linux-image-1']] }),
    listed('linux-image', '2', { needs: [['linux-image-2'], ['linux-firmware']] }),
    listed('linux-image-2', '2', { needs: [['linux-modules-2'], ['initramfs-tools', 'linux-initramfs-tool']] }),
    listed('linux-modules-2', '2'),
    listed('dropbear', '1', {
      needs: [
        ['libold', 'libnew'],
        ['ssl', 'libnew'],
      ],
    }),
    listed('libnew', '1', { provides: ['ssl'] }),
  ]
  const chosen = (...names: readonly string[]): readonly string[] => choosePackages(names, all).map(({ url }) => url)

  it('are the newest, with what they need', () => {
    expect(chosen('linux-image')).toEqual(['linux-image_2', 'linux-image-2_2', 'linux-modules-2_2'])
    expect(chosen('dropbear')).toEqual(['dropbear_1', 'libnew_1'])
    expect(chosen('busybox')).toEqual(['busybox_1', 'musl_1'])
  })

  it('are all there, or it is an error', () => {
    expect(() => chosen('nginx')).toThrow('repositories have no package nginx, which the image needs')
  })
})

describe('a package', () => {
  const files = { './usr/bin/a': 'content', './usr/bin/b': '→ a' }

  it.each([
    ['of Debian', debOf],
    ['of Alpine', apkOf],
  ])('%s is unpacked', async (_, packageOf) => {
    const { name, version, files: found } = await unpackPackage(await packageOf('a', '1.0-r1', files))
    expect([name, version, [...found.keys()]]).toEqual(['a', '1.0-r1', ['usr/bin/a', 'usr/bin/b']])
    expect(Buffer.from(found.get('usr/bin/a')?.data ?? []).toString()).toBe('content')
  })

  it('with edited bytes is read or refused, and nothing else happens', async () => {
    for (const packageOf of [debOf, apkOf]) {
      const bytes = await packageOf('a', '1', files)
      const edited = fc.tuple(fc.nat(bytes.length - 1), fc.nat(255), fc.nat(bytes.length)).map(([at, byte, end]) => {
        const copy = Buffer.from(bytes)
        copy[at] = byte
        return end > at ? copy.subarray(0, end) : copy
      })
      await fc.assert(
        fc.property(edited, async (changed) => {
          await unpackPackage(changed).catch((error: unknown) => expect(error).toBeInstanceOf(Error))
        }),
      )
    }
  })

  it('may be compressed with xz', async () => {
    const bytes = Buffer.from('/Td6WFoAAATm1rRGAgAhARYAAAB0L+WjAQAKUGFja2FnZTogYQoAAH27YeIOsM7uAAEjC8Ib/QkftvN9AQAAAAAEWVo=', 'base64')
    expect(Buffer.from(await decompressed(bytes)).toString()).toBe('Package: a\n')
  })
})

describe('a text that GnuPG has signed', () => {
  const key = createPublicKey(`-----BEGIN PUBLIC KEY-----
MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAyPFXDA4Av0errx5Zi6M6
N0zvRmfft2FLVFn0MmO0s8O0eKrkGKJKE/lyUAVZ8q5SJOm19ueu+cnad7zzTAgi
Q5ER7/Z9iZHeIM7ZDfibtxla0x5m4nEh7pXSNnu+FKMyeJg8q8vFWqL6bG8SLqIM
bkKpDhmXQVix08LU3GEuc9eJJaptV+5N1NdqZo3dPqX7Vao7yIK16PCZoIBQpiPf
CDhBtp1sN1fi5xNuhqKMMGKdv1nOYCaOGEtFrQr/LTOZyvsiQtKOrWgYLrQ1etWn
cFn+dvAurWYqgSIE2CSrKuxYCGWA7Ur5rjJECq215rvQBMX3Ue/LWywBu0fb44RH
VwIDAQAB
-----END PUBLIC KEY-----`)
  const message = `-----BEGIN PGP SIGNED MESSAGE-----
Hash: SHA256

Suite: test
- - a line with a dash${'  '}
SHA256:
 a
-----BEGIN PGP SIGNATURE-----

iQEzBAEBCAAdFiEEsK7dDxIYLc4S0vqNY3Ef6S7DXXAFAmsrNgEACgkQY3Ef6S7D
XXBlJQgAg6oRuLlln9M8p8OQmG20nednshP7Lvcy9STL7bucErWDqF9GD4zaThtM
uc2JBt0MDV4RMlyLdIjQ84WE3HLZ95DTAXD/zft9gpAVvKyetblf7LqAJuZ+I1Au
/bkEEqfy/vwIscVLWFfKtQ0ntV9FJLCStWJfMqoPd3QtTcKxSXYnzRbL0+Zkazb5
rwkjSoRcBsXD8y0vBXr8AdBuyleXMDfXWnWnsxN6KGO98wVAYTYdrBq0bdAA3JNJ
asV3pQtT5PhLRFa2Z9yDUqqMahOybPMh1IqODi9sQr0QIUYMjbLDj7P/VlsU8AeQ
iY7xqRgKar6n5fmOQFhagBuusEWU8g==
=9Tp3
-----END PGP SIGNATURE-----
`

  it('is accepted, unless it was changed', () => {
    expect(verifiedText(message, [key])).toBe('Suite: test\n- a line with a dash  \nSHA256:\n a')
    expect(verifiedText(message.replace('\n a\n', '\n b\n'), [key])).toBeUndefined()
    expect(verifiedText(message, [])).toBeUndefined()
    expect(verifiedText('Suite: test', [key])).toBeUndefined()
  })

  it('with edited bytes is that text or nothing', async () => {
    const text = verifiedText(message, [key])?.replaceAll(/[ \t]+$/gm, '')
    await fc.assert(
      fc.property(fc.nat(message.length - 1), fc.string({ maxLength: 2 }), (at, added) => {
        const found = verifiedText(message.slice(0, at) + added + message.slice(at + 1), [key])
        if (found !== undefined) expect(found.replaceAll(/[ \t\r]+$/gm, '')).toBe(text)
      }),
      { numRuns: 1000 },
    )
  })
})
