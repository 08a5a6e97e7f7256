import type { MachineProfile } from '../profile.ts'

/** Public keys (RSA, DER) that sign the indexes of distributions. */
type SigningKeys = readonly string[]

/** Keys of Debian 13's archive and security archive, from the package debian-archive-keyring 2025.1. */
const debianKeys: SigningKeys = [
  `MIICIjANBgkqhkiG9w0BAQEFAAOCAg8AMIICCgKCAgEAsoJ1ixqCJS83HZRqKj4pS7IEkG/zzeKcPqN1CTH5ljbR7pYVZv26UK/rrf+Dzq6dfZMWmFNLQeb3DzwM+T6RtNJMOO3ONlztFgJ4Kvmf
HP1+6Q7tKaxok1x51n9KyDR15+NN0jexCEhgpUok4lO5fIzoQpVMt2W1TTGBRs1WuVXwUs6fIu0AXAB92EvhXRNb0ECN72dd09ubN54IU+gBwpk50kXR43RKCmPPxaU05S3Psd0N4uaqlGMMI/az
ndhbcmfqbnTiFvwkF9PjxnjUxpFZLg4ggPAeL82fJycjJ6EPAHgy7G/T1ZMzwi/TcLQdFq2reZnAKtNKEBg9yfDijbUR7se+nyAPzNVXpo8Smwu/ZJxnwmGjrcjQuzWrI3CpziS7suQ5TZ515F6Z
kAjun9plnrbKu6lAGWltNru7EOEC7PsyvnMM+RXJ4uS6NBUX7FnSFRmCY7cWWWNC4e6kc2BEr/yiIcZ6vCIpvv67Vnx6z3KvYY8pBUN77WShXyIYQyTIOnDYfnr/iax2/tkXBJ6ILWMch5ofRG9I
kr2De1MYvIXP8HZp+vpfyf70q416zc/H/ZlLePDIy6ZLLDD1R3zNpj2i6KgSDT+80t7lS2eZmmFGkSQ05IO9nrPQxYPbdw8VUgsLD03rfDA0TwxBVe6tnA106h6FdCc62xXFgUMCAwEAAQ==`,
  `MIICIjANBgkqhkiG9w0BAQEFAAOCAg8AMIICCgKCAgEAoQW1hsaOfilAB8s9w0m5WaRY87+9VtQzbnHkYTX1DlLLt5WSniNXXd43Iad+u35mguftq7IOQImc7hsJoZhbYKNXwdiJgjxl7mn3sSjK
yc6SyCZtGMWZzc1mrhFpmRk7ouFI2eg4wfnNFL2qUoSKEcQQoF3JEzvsOEYHBOf2mpAD4ejw+BsiR1/MwFGVttWZkvTXTY9yuP/LgXCAiNJkYcL1wRc+T5gTj2PZ+YSOYigvHCkfBdAhtSUYbTbE
4cdEtPX0/nUAJxjxKNj08E3MY4uThh3FmHzOKjJ37hAIzhjAmIehpCg81jIXNpK6KZwND9+OuHStrGeKXlTqdp8dJuBrnKnbaIWdFHfXSTnIa42kuDm/e7OG0rYvnHdL26D8Z2aouIvBkto7xQb/
HZCm75/UOEzSXcf69hgZQcYB32Watj++7hmZ9SYwMyhqTaVuClBt6eyzrMRg1D9ZIymza8qt+ZvwU1yIQzYs8H3QpcFZipLRXQKU6XBz5ZP7SLt3NXzn5l2bZFr/KAyTlw9LItq2m636HQlO30Uz
i0S3PKR/N0vx0pQK+BXumgEDM83XVKRubjQwYBYtLQVwf1b6Zc9D97dWH3U06551lNnrGKiIvwTLvIrv8k3tHk/DxTcCS4vbNukUp7Q+W5QJUZb04dJbKvGTkG8za2eF2yEoJs8CAwEAAQ==`,
]

/** Ubuntu's archive key since 2018, from the package ubuntu-keyring 2023.11.28.1. */
const ubuntuKeys: SigningKeys = [
  `MIICIjANBgkqhkiG9w0BAQEFAAOCAg8AMIICCgKCAgEA7/xscrcfy3El2LjNDMCqI2wcnvNbNBtZxMfpc+lQFKSFGZ25KnVwRwvncKxkvwnni7gIz0S1PAKMRP4472VafMRRhFh2HZJalxmf4CXz
+Xd3yFAbWR2RCZfAfJvaTB3/wEEHbAvmM4s0hubeTIZ6LcNOOC17XRBJMdreic9Dhq4fuSKMal+6WYqugr9fQaIWlIqCjHaexEukWHze6Jeh0ixZazF7VX4f4o6TfY92YVRlXkQvJCh0LCeT5CG5
r8QYlIe0iZn2VMdCEITTGgx133WQBjbZ4c8zUXm9RajS0lZK0vz57AEMzIRtQQ5tlTkheuI3myl33xajOS10UE3qky7I1G266kerPxgjvFBe431I+iO7Wi8oJrBzvyQ+I6SkQtIG6VAX2oici77n
qcd5FqKi97DdC4ZTCPNPnwOxk76DseLaalZc5ROk2o2Lvo31t0KThUuXsBDHS9uoc8bGYP4Hmb02wK3D/jrCSkZob+JDaOgMnch0P92Vf391/Zk9/0jy2yWrppIKd2M3ereT3gbvmUJP5jeVjTbm
ooTRFe5ZW9WYb2NBcbvQVXfwTZdK87sad6yIpwdk19kgoO8BOcV5MF7kP9nkwxNL9B5Rp7ZLmYxqMA2ZMR2UEsWVTs3WQkVWl/1hBS6SmtgEKcOUSa0OKGfzn4n18icz9u6NN8ECAwEAAQ==`,
]

/** Alpine's key 6165ee59 for x86-64, from the package alpine-keys. */
const alpineKeys: SigningKeys = [
  `MIICIjANBgkqhkiG9w0BAQEFAAOCAg8AMIICCgKCAgEAutQkua2CAig4VFSJ7v54ALyu/J1WB3oni7qwCZD3veURw7HxpNAj9hR+S5N/pNeZgubQvJWyaPuQDm7PTs1+tFGiYNfAsiibX6Rv0wci
3M+z2XEVAeR9Vzg6v4qoofDyoTbovn2LztaNEjTkB+oKtlvpNhg1zhou0jDVYFniEXvzjckxswHVb8cT0OMTKHALyLPrPOJzVtM9C1ew2Nnc3848xLiApMu3NBk0JqfcS3Bo5Y2b1FRVBvdt+2gF
oKZix1MnZdAEZ8xQzL/a0YS5Hd0wj5+EEKHfOd3A75uPa/WQmA+o0cBFfrzm69QDcSJSwGpzWrD1ScH3AK8nWvojv7e9gukK/9yl1b4fQQ00vttwJPSgm9EnfPHLAtgXkRloI27H6/PuLoNvSAMQ
wuCDhQRlyGLPBETKkHeodfLoULjhDi1K2gKJTMhtbnUcAA7nEphkMhPWkBpgFdrH+5z4Lxy+3ek0cqcI7K68EtrffU8jtUj9LFTUC8dERaIBs7NgQ/LfDbDfGh9g6qVj1hZlk9aaIPTm/xsi8v3u
+0qaq7KzIBc9s59JOoA8TlpOaYdVgSQhHHLBaahOuAigH+VIisbC9vmqsThF2QdDtQt37keuqoda2E6sL7PUvIyVXDRfwX7uMDjlzTxHTymvq2CkhtBqojBnThmjJQFgZXocHG8CAwEAAQ==`,
]

/** The default repositories, keys and packages for building a guest image from one Linux distribution. */
export interface Distribution {
  /**
   * Repositories as in the distribution's own configuration: `URL suite component…` for Debian and Ubuntu, `URL` for
   * Alpine.
   */
  readonly repositories: readonly string[]
  /** Public keys (RSA, base64 of DER) that sign the repositories' indexes. */
  readonly keys: readonly string[]
  /** Packages that provide a shell with its tools, a kernel, and the firmware. */
  readonly packages: readonly string[]
  /** Package of the SSH server, which is added if `sshKeys` is set. */
  readonly ssh: string
  /** Describes how the distribution's firmware measures the guest at boot. */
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
    // Ubuntu's firmware (OVMF) dates from 2024. Unlike newer firmware, it does not hash a separator event into the
    // measurement register RTMR1.
    profile: { separator: false },
  },
  // Alpine's kernels cannot run as a TDX guest, so the kernel and the firmware come from Debian.
  alpine: {
    repositories: ['https://dl-cdn.alpinelinux.org/alpine/latest-stable/main', ...DEBIAN],
    keys: [...alpineKeys, ...debianKeys],
    packages: ['busybox', ...DEBIAN_MACHINE],
    ssh: 'dropbear',
    profile: {},
  },
}
