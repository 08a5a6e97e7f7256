// Any node can serve a database without a secret, so its clients must survive whatever it sends.
import { expect, it, vi } from 'vitest'
import { PieceSender } from '../../../raft/src/link/pieces.ts'
import { defineMap } from '../../src/index.ts'
import { withClients } from './kit.ts'

const Rows = defineMap('rows')
/** Converting this to text or to a number throws. */
const POISON = { toString: 1, valueOf: 1 }

const withStatus = (fields) => (frame, status) => frame.with(2, { ...status, ...fields })
const withOutcome = (outcome) => (frame) => frame.with(4, [outcome])

const FAULTS = {
  index: (frame) => frame.with(0, POISON),
  term: (frame) => frame.with(1, POISON),
  'time of the ping': (frame) => frame.with(5, POISON),
  hash: (frame) => frame.with(6, POISON),
  'status.missing': withStatus({ leader: null, missing: POISON }),
  'status.leader': withStatus({ leader: POISON }),
  'status.lineage': withStatus({ lineage: POISON }),
  'status.level': withStatus({ level: POISON }),
  'status.forks[0][1]': withStatus({ forks: [['parent', POISON, 1, 1]] }),
  'status.members[0]': withStatus({ members: [null] }),
  outcomes: (frame) => frame.with(4, 'none'),
  outcome: withOutcome(null),
  session: withOutcome(['opened', 0, POISON]),
  'number of a call': withOutcome(['reply', 0, POISON, 1, []]),
  'index of a call': withOutcome(['reply', 0, 1, POISON, []]),
  reply: withOutcome(['reply', 0, 1, 1, POISON]),
  'failure[1]': withOutcome(['refused', 0, 1, ['ERR_UNKNOWN', POISON]]),
  'id of a read': withOutcome(['answer', 0, POISON, null, null]),
  'failure[0]': withOutcome(['answer', 0, 1, null, [POISON, '']]),
  'session of an urgent call': () => [['opened', 1, POISON]],
}

it.each(Object.keys(FAULTS))('a client leaves a replica that sends a malformed %s, says so, and continues later', (field) =>
  withClients(async (world) => {
    const replica = await world.open({ replicas: 1 })
    await replica.ready()
    const { send } = PieceSender.prototype
    let isFaulty = false
    let status
    using _ = vi.spyOn(PieceSender.prototype, 'send').mockImplementation(function (message, isControl) {
      const isFrame = typeof message[0] === 'number'
      if (isFrame) status = message[2] ?? status
      if (!isFrame || !isFaulty) return send.call(this, message, isControl)
      return send.call(this, FAULTS[field](message, status), field.endsWith('urgent call'))
    })
    const client = await world.client()
    const rows = client.writer(Rows)
    await rows.set('before', 1)

    isFaulty = true
    await world.sleep(12_000) // the client warns after 10 s, and quotes its replica
    expect(client.group.leader).toBeUndefined()
    expect(client.group.status().missing).toContain(`malformed ${field.replace(' of an urgent call', '')}`)

    isFaulty = false
    await rows.set('after', 2, { timeout: '1m' })
    expect(Object.fromEntries(rows)).toEqual({ before: 1, after: 2 })
  })(),
)
