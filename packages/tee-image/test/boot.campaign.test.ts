import { execFileSync, spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, readdirSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { buildImage } from '@mosaik/tee-image'
import type { Image } from '@mosaik/tee-image'
import { expect, it } from 'vitest'
import { canRun } from '../../../tools/test/prerequisite.ts'
import { TIME_FACTOR } from '../../../tools/test/time.ts'
import { readEventLog } from '../../tee/src/wire/event-log.ts'
import type { TcgEvent } from '../../tee/src/wire/event-log.ts'

// An image of Debian's own packages boots in software emulation, with Debian's firmware and a TPM. Where a TDX guest has registers of its own, the firmware logs
// the same events for the TPM. `tools/system-packages.sh --campaign` downloads the packages.

const PACKAGES = fileURLToPath(new URL('../../../node_modules/.cache/boot', import.meta.url))
const TIMEOUT = 300_000 * TIME_FACTOR
const MEMORY = 2 ** 30
const SEPARATOR = 4

/** The guest's program, which prints the event log. The guest then powers off. */
const PROGRAM = `#!/bin/sh
dmesg -n 1
echo "log: $(base64 /sys/kernel/security/tpm0/binary_bios_measurements | tr -d '\\n') end"
`

const TITLE = 'an image boots with the registers that were computed'

it.runIf(canRun(TITLE, whatIsMissing()))(TITLE, { timeout: TIMEOUT }, async () => {
  const room = await mkdtemp(join(tmpdir(), 'mosaik-boot-'))
  try {
    const entry = join(room, 'program')
    await writeFile(entry, PROGRAM)
    // Before version 10, QEMU writes into the kernel's header.
    const kernel = (versionOf('qemu-system-x86_64') ?? 0) < 10 ? 'patched' : 'as-is'
    const image = await buildImage({ base: 'debian', packages: PACKAGES, entry, output: room, memory: MEMORY, profile: { kernel } })
    const console = await boot(image, room)
    const log = /log: (\S+) end/.exec(console)?.[1]
    expect(log, console.slice(-2000)).toBeDefined()
    const events = readEventLog(Buffer.from(log ?? '', 'base64'))
    const logged = events.map(({ index, type, data }) => `${index} ${type.toString(16)} ${Buffer.from(data).toString('latin1', 0, 60)}`)
    expect(registerOf(events, 2, 6), logged.join('\n')).toBe(image.measurements.rtmr1)
    expect(registerOf(events, 8, 15), logged.join('\n')).toBe(image.measurements.rtmr2)
  } finally {
    await rm(room, { recursive: true, force: true })
  }
})

/**
 * Computes a TDX guest's register from the events of the TPM registers `from` to `to`. Each TPM register gets a
 * separator event, while the TDX register gets only one.
 */
function registerOf(events: readonly TcgEvent[], from: number, to: number): string {
  const own = events.filter(({ index }) => index >= from && index <= to)
  const first = own.find(({ type }) => type === SEPARATOR)
  const extended = own.filter((event) => event.type !== SEPARATOR || event === first)
  return extended
    .reduce((value, { digest }) => createHash('sha384').update(value).update(Buffer.from(digest, 'hex')).digest(), Buffer.alloc(48))
    .toString('hex')
}

/** Boots the image, and returns the guest's output once it has powered off. */
async function boot({ kernel, initrd, firmware, commandLine }: Image, room: string): Promise<string> {
  const socket = join(room, 'tpm')
  const tpm = spawn(
    'swtpm',
    ['socket', '--tpm2', '--tpmstate', `dir=${room}`, '--ctrl', `type=unixio,path=${socket}`, '--flags', 'startup-clear'],
    {
      stdio: 'ignore',
    },
  )
  try {
    await expect.poll(() => existsSync(socket), { timeout: TIMEOUT }).toBe(true)
    const words = [
      ...['-accel', 'tcg', '-machine', 'q35', '-m', `${MEMORY / 2 ** 20}M`, '-nic', 'none', '-nographic', '-no-reboot'],
      ...['-bios', firmware, '-kernel', kernel, '-initrd', initrd, '-append', commandLine],
      ...['-chardev', `socket,id=tpm,path=${socket}`, '-tpmdev', 'emulator,id=tpm0,chardev=tpm', '-device', 'tpm-tis,tpmdev=tpm0'],
    ]
    const machine = spawn('qemu-system-x86_64', words, { stdio: ['ignore', 'pipe', 'inherit'], timeout: TIMEOUT })
    let printed = ''
    for await (const chunk of machine.stdout) printed += String(chunk)
    return printed
  } finally {
    tpm.kill()
  }
}

function whatIsMissing(): string | undefined {
  const program = ['qemu-system-x86_64', 'swtpm'].find((name) => versionOf(name) === undefined)
  if (program !== undefined) return `${program} is not installed`
  const packages = existsSync(PACKAGES) ? readdirSync(PACKAGES) : []
  return packages.some((name) => name.endsWith('.deb')) ? undefined : 'tools/system-packages.sh --campaign has downloaded no packages'
}

/** Returns a program's major version, or undefined if it is not installed. */
function versionOf(program: string): number | undefined {
  try {
    return Number(/version (\d+)/.exec(execFileSync(program, ['--version'], { encoding: 'utf8' }))?.[1])
  } catch {
    return undefined
  }
}
