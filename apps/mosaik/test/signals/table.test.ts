import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { temporary } from '../../../../packages/sqlite/test/support.ts'
import { exitCodeOf, GROUPS, inService } from './service.ts'
import { TROUBLES } from './troubles.ts'

const ALL = 'r1 r2 r3 web'
const GUESS = /firewall|expired ticket|Start r\d again|remove a store/

/**
 * What each signal says of a group in each state:
 * - `unready`, `dead`: the nodes on which `/readyz` and `/healthz` fail.
 * - `doctor`: its exit code. `says` is a part of its advice. Unless the row `guesses`, that advice has no guess at the cause.
 * - `backup`: its exit code, given the right keys. With 1, it must keep the earlier file.
 * - `ls`: the group's health. `page`: the severity of the first notice.
 *
 * `only` limits a row to some groups.
 */
// prettier-ignore
const TABLE = [
  ['healthy',                            { unready: '',          doctor: 0, backup: 0, ls: 'ok' }],
  ['corrupt on all',                     { unready: ALL,         doctor: 1, backup: 1, ls: 'failed',   page: 'critical', says: 'failed on r1, r2, r3: its store cannot be used (ERR_STORAGE' }],
  ['corrupt on r3',                      { unready: 'r3',        doctor: 1, backup: 0, ls: 'failed',   page: 'critical', says: 'failed on r3: its store cannot be used' }],
  // On r1 the group is excused, as if a rollout had dropped it from the others.
  ['corrupt on r2 and r3',               { unready: 'r2 r3 web', doctor: 1, backup: 1, ls: 'stopped',  page: 'critical', says: 'failed on r2, r3' }],
  ['apply throws',                       { unready: ALL,         doctor: 1, backup: 1, ls: 'failed',   page: 'critical', says: 'ERR_GROUP_FAILED', only: ['auction'] }],
  ['the store fails on r3',              { unready: 'r3',        doctor: 1, backup: 0, ls: 'failed',   page: 'critical', says: 'failed on r3: its store has failed, and is reopened', dead: 'r3' }],
  ['all disks hang',                     { unready: ALL,         doctor: 1, backup: 1, ls: 'stopped',  page: 'critical', says: 'its store has not completed a write' }],
  ['the disk of the only member hangs',  { unready: 'r1 web',    doctor: 1, backup: 1, ls: 'stopped',  page: 'critical', says: 'its store has not completed a write' }],
  ['r2 and r3 return without its store', { unready: ALL,         doctor: 1, backup: 1, ls: 'stopped',  page: 'critical', says: 'returned without their data' }],
  ['dropped by the replicas',            { unready: 'web',       doctor: 1, backup: 1, ls: 'stopped',  page: 'critical', says: 'No running node is a member of it. On web: no replica is known' }],
  ['dropped by r3',                      { unready: '',          doctor: 0, backup: 0, ls: 'at-risk',  page: 'warning',  says: 'r3 runs, but not this group' }],
  ['dropped by all nodes',               { unready: '',          doctor: 0, backup: 1, ls: 'unopened', page: 'warning',  says: 'remove a store that no program needs', guesses: true }],
  ['wrong key on r3',                    { unready: 'r3',        doctor: 1, backup: 1, ls: 'at-risk',  page: 'critical', says: 'the same name, but another key or secret' }],
  ['wrong key on r3, with existing',     { unready: 'r3',        doctor: 1, backup: 1, ls: 'at-risk',  page: 'critical', says: 'the option existing forbids starting one' }],
  ['wrong key on all replicas',          { unready: ALL,         doctor: 1, backup: 1, ls: 'stopped',  page: 'critical', says: 'the same name, but another key or secret' }],
  ['wrong key on web',                   { unready: 'web',       doctor: 1, backup: 1, ls: 'ok',       page: 'critical', says: 'On web: no replica is known' }],
  ['loading on all',                     { unready: ALL,         doctor: 1, backup: 1, ls: 'stopped',  page: 'critical', says: 'the group has not started on this node' }],
  ['loading on r3',                      { unready: 'r3',        doctor: 0, backup: 0, ls: 'at-risk',  page: 'warning',  says: 'On r3: the group has not started on this node' }],
  ['r3 has another lineage',             { unready: 'r3',        doctor: 1, backup: 1, ls: 'at-risk',  page: 'critical', says: 'End a conflict', only: ['sql', 'auction'] }],
  ['r3 has another lineage',             { unready: 'r3',        doctor: 0, backup: 0, ls: 'at-risk',  page: 'warning',  says: 'On r3: this member keeps its Raft log', only: ['shop'] }],
  ['all disks short',                    { unready: '',          doctor: 0, backup: 0, ls: 'ok',       page: 'warning',  says: 'will soon refuse writes' }],
  ['all disks full',                     { unready: '',          doctor: 1, backup: 0, ls: 'full',     page: 'critical', says: 'for the next snapshots, plus a reserve', only: ['shop', 'sql'] }],
  ['all disks full',                     { unready: '',          doctor: 1, backup: 0, ls: 'ok',       page: 'critical', says: 'enlarge the volume', only: ['auction'] }],
  ['at the memory limit',                { unready: '',          doctor: 1, backup: 0, ls: 'full',     page: 'critical', says: 'memoryLimit is 2.0 MiB', only: ['shop'] }],
  ['r3 killed',                          { unready: '',          doctor: 1, backup: 0, ls: 'at-risk',  page: 'warning',  says: 'Start r3 again', guesses: true }],
  ['all replicas killed',                { unready: 'web',       doctor: 1, backup: 1, ls: 'stopped',  page: 'critical', says: 'On web: no replica serves this client', guesses: true }],
  ['all replicas stopped',               { unready: 'web',       doctor: 1, backup: 1, ls: 'stopped',  page: 'critical', says: 'On web: no replica is known' }],
]

describe.each(GROUPS)('%s', (group) => {
  // CI plays each row with one of its groups, which take turns. The campaign plays it with all of them.
  const rows = TABLE.filter(([, { only = GROUPS }], i) => sized([only[i % only.length]], only).includes(group))
  it.each(rows)('%s', { tags: ['slow'] }, (trouble, { only: _, says = '', guesses = false, ...expected }) => {
    const story = async (service) => {
      await TROUBLES[trouble](service)
      await service.pass(25)
      const { code, findings } = await service.doctor()
      const advice = findings.flatMap(({ help }) => help ?? []).join(' ')
      const file = join(temporary(), 'all.gz')
      writeFileSync(file, 'earlier')
      expect({
        unready: service.failing('/readyz').join(' '),
        dead: service.failing('/healthz').join(' '),
        doctor: code,
        ls: (await service.mosaik('ls groups')).find(({ id }) => id === service.id)?.health,
        page: (await service.notices())[0]?.severity,
        backup: await exitCodeOf(service.mosaik(['backup', file, '--group-secret', 'sql-key', '--group-secret', 'auction-key'])),
        isKept: readFileSync(file, 'latin1') === 'earlier',
      }).toEqual({ dead: '', isKept: expected.backup === 1, ...expected })
      expect(advice).toContain(says)
      if (!guesses) expect(advice).not.toMatch(GUESS)
      expect(JSON.stringify(findings)).not.toContain('private bid')
    }
    return inService(group, story, { memoryLimit: '2MiB' })
  })
})
