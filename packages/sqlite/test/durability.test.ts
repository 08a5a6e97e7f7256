/** What a power cut would show, and a kill does not. */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { basename, join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { expect, it, onTestFinished, vi } from 'vitest'
import { opened, temporary } from './support.ts'

/** Records the calls that decide what survives a power cut. */
function recordSteps(directory) {
  const steps = []
  const nameOf = (file) => {
    if (typeof file === 'string') return basename(file)
    return ['.', ...fs.readdirSync(directory)].find((name) => fs.statSync(join(directory, name)).ino === fs.fstatSync(file).ino)
  }
  for (const [method, step] of Object.entries({ fdatasyncSync: 'sync', fsyncSync: 'sync', renameSync: 'rename', unlinkSync: 'remove' })) {
    const original = fs[method]
    vi.spyOn(fs, method).mockImplementation((...files) => {
      steps.push([step, ...files.map(nameOf)].join(' '))
      original(...files)
    })
  }
  syncBuiltinESMExports()
  onTestFinished(() => {
    vi.restoreAllMocks()
    syncBuiltinESMExports()
  })
  return steps
}

it('SQLite syncs each checkpoint', () => {
  const machine = opened()
  machine.save()
  expect(machine.query('PRAGMA synchronous')).toEqual([2])
})

it('a received file is synced before its rename, and the rename before the old file goes', () => {
  const machine = opened()
  machine.save()
  const items = [...machine.source().items()]
  const steps = recordSteps(machine.directory)
  const receiver = machine.receiver()
  receiver.add(items)
  receiver.commit()
  machine.save()
  expect(steps).toEqual(['sync 2.partial', 'rename 2.partial 2.db', 'sync .', 'sync 2.db', 'remove 1.db'])
})

it('a start between the rename and the removal syncs the rename, and opens the newer file', () => {
  const machine = opened()
  const directory = temporary()
  for (const number of [9, 10]) {
    machine.save(number)
    fs.copyFileSync(join(machine.directory, '1.db'), join(directory, `${number}.db`))
  }
  const steps = recordSteps(directory)
  const restarted = opened('', [], directory)
  expect(steps).toEqual(['sync .', 'sync 10.db', 'remove 9.db'])
  expect(restarted.restart()).toBe(10)
})

it('a new file is not renamed while a reader keeps its checkpoint in the write-ahead log', () => {
  const machine = opened()
  machine.save(1)
  machine.receiver().commit()
  using reader = new DatabaseSync(join(machine.directory, '2.partial'), { readOnly: true })
  reader.exec('BEGIN; SELECT 1 FROM sqlite_schema')
  expect(() => machine.save(2)).toThrow('another program is using')
  expect(machine.restart()).toBe(1)
})

it('a failed command leaves no trace in the digest', () => {
  const machine = opened('CREATE VIRTUAL TABLE search USING fts5 (text)')
  const before = machine.digest()
  machine.run((db) => {
    db.prepare('INSERT INTO search VALUES (?)').run('fox')
    throw new Error('refused')
  })
  expect(machine.digest()).toEqual(before)
})

it('the name of a state that is set aside is synced, and a state that is still in the write-ahead log needs a copy', () => {
  const machine = opened()
  machine.save()
  const steps = recordSteps(machine.directory)
  expect([machine.keepCheckpoint(join(machine.directory, 'first')), ...steps]).toEqual([true, 'sync .'])
  using reader = new DatabaseSync(join(machine.directory, '1.db'), { readOnly: true })
  reader.exec('BEGIN; SELECT 1 FROM t')
  machine.save(2)
  expect(machine.keepCheckpoint(join(machine.directory, 'second'))).toBe(false)
})
