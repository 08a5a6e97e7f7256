import { hash } from 'node:crypto'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { runStateMachineCase, simGroup, stateMachineCases, stateMachineSuite } from '../../src/testing/index.ts'

/** A list in a real file, whose first line is the note. `flaw` names a mistake. */
function fileList(flaw?) {
  let [path, lines, saved, aside] = ['', [], [], []]
  const read = (from) => (existsSync(from) ? readFileSync(from, 'utf8').split('\n').slice(0, -1) : [])
  const write = (first) => writeFileSync(path, (saved = [first, ...lines]).join('\n') + '\n')
  const noteIn = ([first]) => first && Buffer.from(first, 'hex')
  let changes = []
  return {
    name: 'list',
    isOpen: false,
    get path() {
      return path
    },
    apply(line) {
      if (line === 'line 0') return new Error(`refused in ${path}`)
      for (const list of [lines, changes]) list.push(flaw === 'own lines' ? line + path : line)
      if (flaw === 'writes at once') write(saved[0])
      return [{ __proto__: null, count: lines.length }]
    },
    query: () => lines.join(),
    recover(directory) {
      this.isOpen = true
      saved = read((path = `${directory}/list`))
      ;[lines, changes] = [saved.slice(1), []]
      return (flaw !== 'no note' && noteIn(saved)) || undefined
    },
    checkpoint(note) {
      write(Buffer.from(note).toString('hex'))
      if (flaw !== 'digest since the start') changes = []
    },
    digest: () => hash('sha1', flaw === 'fixed digest' ? '' : changes.join(), 'buffer'),
    async source() {
      if (flaw === 'late view') await Promise.resolve()
      const all = (flaw === 'provisional view' ? [saved[0], ...lines] : saved).map((line, i) => [Buffer.of(i), Buffer.from(`${line}\n`)])
      return { items: (from) => all.slice(flaw === 'all items' ? 0 : from?.[0]), close() {} }
    },
    receiver() {
      if (flaw !== 'keeps a receiver') aside = []
      if (flaw === 'clears early') lines = []
      return {
        add: (items) => void aside.push(...items.map(([, value]) => Buffer.from(value).toString().trimEnd())),
        commit() {
          ;[lines, changes] = [aside.slice(1), []]
          if (flaw === 'durable commit') write(saved[0])
        },
      }
    },
    openBackup: (from) => ({
      note: noteIn(read(from)),
      load: async () => ({ commit: () => void (lines = read(from).slice(flaw === 'short backup' ? 2 : 1)) }),
    }),
    close() {
      this.isOpen = false
    },
  }
}

const builder = (flaw?) => () => ({ create: () => fileList(flaw), command: (prng) => `line ${prng.uint32() % 5}`, query: () => null })
const SHORT = { histories: 3, commands: 12 }

stateMachineSuite('a list in a file', builder(), { describe, it }, SHORT)

it.each([
  ['own lines', 'the same commands'],
  ['writes at once', 'a restart'],
  ['no note', 'a restart'],
  ['digest since the start', 'a restart'],
  ['late view', 'a view stays'],
  ['provisional view', 'a view stays'],
  ['all items', "a view's items"],
  ['clears early', 'a received state'],
  ['durable commit', 'a received state'],
  ['keeps a receiver', 'a commit without items'],
  ['fixed digest', 'the digest'],
  ['short backup', 'a backup'],
])('the suite catches: %s', async (flaw, rule) => {
  let run
  const runner = { describe: (_, body) => body(), it: (name, body) => name.startsWith(rule) && (run = body) }
  stateMachineSuite('flawed', builder(flaw), runner, SHORT)
  await expect(run()).rejects.toThrow(`broken rule: ${rule}`)
})

it('a synchronous case refuses such a machine', () => {
  expect(() => runStateMachineCase(stateMachineCases[0], builder())).toThrow('stateMachineSuite')
})

async function underFaults() {
  await using cluster = await simGroup({ machine: fileList, seed: 1 })
  const [first, second] = cluster.members
  const machines = cluster.members.map(({ machine }) => machine)
  await cluster.run(first.group.execute('saved'))
  await cluster.until(() => machines.every(({ path }) => existsSync(path) && readFileSync(path).includes('saved')), 'a checkpoint')
  await cluster.run(first.group.execute('only in the log'))
  cluster.crash(first)
  for (const member of cluster.running) cluster.cutPower(member)
  expect(machines.filter(({ isOpen }) => isOpen)).toEqual([])
  for (const member of cluster.members) await cluster.restart(member)
  await cluster.converged()
  await cluster.restart(second, { wiped: true })
  await cluster.converged()
  expect(second.machine.query()).toBe('saved,only in the log')
  expect(machines.map(({ path }) => existsSync(path))).toEqual([true, false, true])
  return { machines: cluster.members.map(({ machine }) => machine), trace: cluster.trace.hash }
}

it('simGroup keeps real files until a wipe or its end, and repeats its run', { tags: ['slow'] }, async () => {
  const { machines, trace } = await underFaults()
  expect(machines.filter(({ isOpen, path }) => isOpen || existsSync(path))).toEqual([])
  expect((await underFaults()).trace).toBe(trace)
})

it('a backup of one simulated group starts another', async () => {
  await using cluster = await simGroup({ machine: fileList, seed: 1, members: 1 })
  const [{ group, machine }] = cluster.members
  const path = `${machine.path}.backup`
  await cluster.run(group.execute('a line').then(() => group.backup({ to: path })))
  await using restored = await simGroup({ machine: fileList, seed: 1, restore: { from: path } })
  expect(restored.members.map((member) => member.machine.query())).toEqual(['a line', 'a line', 'a line'])
})

it('converged notices states that differ', async () => {
  await using cluster = await simGroup({ machine: () => fileList('own lines'), seed: 1 })
  await cluster.run(cluster.members[0].group.execute('a line'))
  await expect(cluster.converged()).rejects.toThrow('differs from that of its leader')
})
