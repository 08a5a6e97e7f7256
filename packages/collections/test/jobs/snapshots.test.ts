import { expect, it } from 'vitest'
import { workQueueMachine } from '../../src/kinds/work-queue/machine/machine.ts'
import { id } from '../machines/kit.ts'

it('a snapshot encodes only the jobs that have changed since the last one', () => {
  const machine = workQueueMachine({ id })
  const { queue } = machine.state
  const encoded = []
  const dataOf = (n) => ({
    get n() {
      return (encoded.push(n), n)
    },
  })
  const add = (name, n) => queue.add(name, { data: dataOf(n), priority: 0, attempts: 1 }, 0, Infinity)
  const snapshot = () => ((encoded.length = 0), Array.from(machine.source().items(), ([, value]) => Buffer.from(value).toString('hex')))
  for (const n of [1, 2, 3]) add(`job ${n}`, n)
  const first = snapshot()
  expect([snapshot(), encoded]).toEqual([first, []])
  queue.remove('job 2')
  add('job 2', 4)
  const second = snapshot()
  expect([encoded, [0, 1, 2].map((i) => second[i] === first[i])]).toEqual([[4], [true, false, true]])
})
