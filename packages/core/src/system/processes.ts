import { createHash } from 'node:crypto'
import { readFileSync, readlinkSync } from 'node:fs'
import type { LocalProcesses } from '../net/endpoint.ts'

/**
 * Length in bytes of the hash with which a process id starts. A process id has three parts:
 * 1. a hash of the boot id and the pid namespace;
 * 2. the pid (u32);
 * 3. the start time in clock ticks (u64).
 */
const SCOPE_BYTES = 16
const ID_BYTES = SCOPE_BYTES + 4 + 8
/** Index of the start time in `/proc/<pid>/stat`, counted from the field after the command name. */
const START_TIME_FIELD = 19

let known: { readonly processes: LocalProcesses | undefined } | undefined

/** Returns the {@link LocalProcesses} of this host, or undefined if Linux's `/proc` is not available. */
export function systemProcesses(): LocalProcesses | undefined {
  known ??= { processes: open() }
  return known.processes
}

function open(): LocalProcesses | undefined {
  try {
    const scope = `${readFileSync('/proc/sys/kernel/random/boot_id', 'utf8')} ${readlinkSync('/proc/self/ns/pid')}`
    // Read this process's start time from `/proc`, but only if `/proc/self` shows this process's own pid. Otherwise
    // `/proc` belongs to another pid namespace, in which the same pids refer to different processes.
    const start = readlinkSync('/proc/self') === String(process.pid) ? startOf(process.pid) : undefined
    if (typeof start !== 'bigint') return undefined
    const self = Buffer.alloc(ID_BYTES)
    createHash('sha256').update(scope).digest().copy(self, 0, 0, SCOPE_BYTES)
    self.writeUInt32BE(process.pid, SCOPE_BYTES)
    self.writeBigUInt64BE(start, SCOPE_BYTES + 4)
    return { self, watch: (id) => watch(self, Buffer.from(id)) }
  } catch {
    return undefined
  }
}

function watch(self: Buffer, id: Buffer): (() => boolean) | undefined {
  if (id.length !== ID_BYTES || id.equals(self) || self.compare(id, 0, SCOPE_BYTES, 0, SCOPE_BYTES) !== 0) return undefined
  const pid = id.readUInt32BE(SCOPE_BYTES)
  const start = id.readBigUInt64BE(SCOPE_BYTES + 4)
  // Watch a process only if it is visible now. The `hidepid` mount option of `/proc` can hide a running process, which
  // would then look as if it had exited.
  if (startOf(pid) !== start) return undefined
  return () => {
    const found = startOf(pid)
    return found !== undefined && found !== start // a different start time means that the pid has been reused
  }
}

/**
 * Returns the start time of a process, or `'ended'`. Returns undefined if `/proc` cannot be read, for example when file
 * descriptors have run out.
 */
function startOf(pid: number): bigint | 'ended' | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    return fields[0] === 'Z' || fields[0] === 'X' ? 'ended' : BigInt(fields[START_TIME_FIELD] as string)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    return code === 'ENOENT' || code === 'ESRCH' ? 'ended' : undefined
  }
}
