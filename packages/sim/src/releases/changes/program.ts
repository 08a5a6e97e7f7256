import type { TicketValidator } from '@mosaik/core'
import { issueJwt, jwtValidator, publicJwtKey } from '@mosaik/core/jwt'
import { type ApplyContext, defineMap, groupKey, type Network } from '@mosaik/node'
import { attest, teeValidator } from '@mosaik/tee'
import { createMockTee } from '@mosaik/tee/testing'
import type { RestingGroup } from '../../idle-minute.ts'
import type { ChangesPlan, ChangesRun } from './run.ts'

/** One release of the program. A *generation* is the number of an issuer's key, or of an attested image. */
export interface ProgramRelease {
  readonly generation: number
  readonly accepts: readonly number[]
  readonly rulesVersion: number
  /** The input of the group's id that this release has changed by mistake. */
  readonly mistake?: 'validator' | 'setting' | 'secret' | 'version'
}

export interface LedgerPolicy {
  readonly validator: TicketValidator
  accept(generations: readonly number[]): void
}

/** Returns a function that gives a node the ticket of its release, and returns its policy. */
export function issuerOf({ plan, world }: ChangesRun): (network: Network, release: ProgramRelease) => Promise<LedgerPolicy> {
  const idOf = ({ mistake }: ProgramRelease): string => (mistake === 'validator' ? 'guests' : 'members')
  const now = world.clock.now()
  if (plan.credential === 'jwt') {
    const keyOf = (generation: number) => ({ alg: 'EdDSA', key: new Uint8Array(32).fill(generation) }) as const
    const policy = (generations: readonly number[]) => ({ keys: generations.map((each) => publicJwtKey(keyOf(each))) })
    return async ({ discovery, local }, release) => {
      const next = () => issueJwt({ key: keyOf(release.generation), peer: local.id, issuedAt: world.clock.now(), expiresIn: '2m' })
      await discovery.keepTicket(next, { lifetime: '2m' })
      const validator = jwtValidator({ id: idOf(release), ...policy(release.accepts) })
      return { validator, accept: (generations) => validator.update(policy(generations)) }
    }
  }
  const { vendor, roots, collateral } = createMockTee({ now })
  const imageOf = (generation: number) => ({ rtmr1: String(generation).padStart(96, 'a') })
  const policy = (generations: readonly number[]) => ({ tdx: { measurements: generations.map(imageOf), roots } })
  return async ({ discovery }, release) => {
    const { provider } = createMockTee({ vendor, now, measurements: imageOf(release.generation) })
    await attest(discovery, { provider, clock: discovery.endpoint.clock })
    const validator = teeValidator({ id: idOf(release), collateral, ...policy(release.accepts) })
    return { validator, accept: (generations) => validator.update(policy(generations)) }
  }
}

/** The program's data: for each numbered write, the version of the rules that applied it. */
export interface Ledger {
  readonly group: RestingGroup
  write(key: number): Promise<unknown>
  read(): ReadonlyMap<number, number>
  upgrade(): Promise<void>
}

export function openLedger(
  network: Network,
  { form, retained }: Pick<ChangesPlan, 'form' | 'retained'>,
  { rulesVersion, mistake }: Pick<ProgramRelease, 'rulesVersion' | 'mistake'>,
  requireTicket: TicketValidator,
): Ledger {
  const secret = mistake === 'secret' ? 'another secret' : 'the secret'
  const version = mistake === 'version' ? 2 : 1
  const shared = { requireTicket, ...(mistake === 'setting' && { consensus: { maxVoters: 7 } }) }
  const retention = { entries: retained }
  if (form === 'group') {
    let state = new Map<number, number>()
    const machine = {
      ...{ name: 'ledger', version, rulesVersion },
      apply: (key: number, context: ApplyContext) => void state.set(key, Math.min(rulesVersion, context.rulesVersion ?? 0)),
      query: () => null,
      snapshot: () => [...state],
      install: (entries: [number, number][]) => void (state = new Map(entries)),
    }
    const group = network.groups.join({ key: groupKey(secret), machine, retention, ...shared })
    return { group, write: (key) => group.execute(key), read: () => state, upgrade: () => group.upgrade() }
  }
  const map =
    form === 'database'
      ? network.database('bank', { secret, retention, ...shared }).writer(defineMap<number, number>('ledger'))
      : network.collections.writer(defineMap<number, number>('ledger', {}, { secret, version, ...shared }), { retention })
  return {
    group: map.group,
    write: (key) => map.set(key, 0),
    read: () => new Map(map.version.index > 0 ? map : []),
    upgrade: async () => {},
  }
}
