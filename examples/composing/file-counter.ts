import { hash } from 'node:crypto'
import { closeSync, existsSync, fsyncSync, openSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, it } from 'node:test'
import type { DiskStateMachine } from 'mosaik'
import { stateMachineSuite } from 'mosaik/raft/testing'

function counter(): DiskStateMachine<number, null, number, number> {
  let path = ''
  let total = 0 // provisional
  let saved = 0 // at the last checkpoint
  let added = 0 // by commands since then
  return {
    name: 'counter',
    apply(by) {
      added += by
      return (total += by)
    },
    query: () => total,
    digest: () => hash('sha256', String(added), 'buffer'),
    recover(directory) {
      path = join(directory, 'counter')
      const [count, note] = existsSync(path) ? readFileSync(path, 'utf8').split(' ') : ['0']
      total = saved = Number(count)
      added = 0
      return note === undefined ? undefined : Buffer.from(note, 'hex')
    },
    checkpoint(note) {
      replaceFile(path, `${total} ${Buffer.from(note).toString('hex')}`)
      saved = total
      added = 0
    },
    source() {
      const item = [Buffer.of(0), Buffer.from(String(saved))] as const
      return { items: (from) => (from === undefined || item[0].compare(from) >= 0 ? [item] : []), close() {} }
    },
    receiver() {
      let received = 0
      return {
        add(items) {
          for (const [, value] of items) received = Number(Buffer.from(value))
        },
        commit() {
          total = received
          added = 0
        },
      }
    },
  }
}

/** Replaces a file atomically and durably, on a POSIX system. */
function replaceFile(path: string, text: string): void {
  writeFileSync(`${path}.tmp`, text, { flush: true })
  renameSync(`${path}.tmp`, path)
  const directory = openSync(dirname(path), 'r')
  try {
    fsyncSync(directory)
  } finally {
    closeSync(directory)
  }
}

stateMachineSuite('counter', () => ({ create: counter, command: (prng) => prng.uint32() % 100, query: () => null }), { describe, it })
