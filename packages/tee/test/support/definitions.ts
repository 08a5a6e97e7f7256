import { defineMap, defineStream, groupKey } from '@mosaik/node'
import type { Network } from '@mosaik/node'
import type { Duration } from '@mosaik/core'
import { attest, createCollateralStore, teeValidator } from '@mosaik/tee'
import type { Attestation, Collateral, CollateralSource } from '@mosaik/tee'
import type { MockTee } from '@mosaik/tee/testing'

export const IMAGE = { measurement: 'ab'.repeat(48) }
export const OTHER_IMAGE = { measurement: 'cd'.repeat(48) }
export const Items = defineStream<number>('items')

/** Returns the definitions that all processes share. They admit only guests of one image. */
export function definitions({ collateral, roots }: MockTee) {
  const requireTicket = teeValidator({ snp: { measurements: IMAGE, roots }, collateral, recheck: '1s' })
  const Prices = defineMap<string, number>('prices', undefined, { requireTicket })
  return { requireTicket, Prices, joining: { key: groupKey('guests'), machine: counter(), requireTicket } }
}

/**
 * Publishes an attestation ticket for this node. SNP collateral is specific to one chip, so each ticket includes its
 * own.
 */
export async function show({ discovery }: Network, { provider, collateral }: MockTee, lifetime: Duration): Promise<Attestation> {
  const source: CollateralSource = { platform: 'snp', fetch: async (evidence) => collateral.find(evidence) as Collateral }
  return attest(discovery, { provider, lifetime, collateral: await createCollateralStore({ sources: [source] }) })
}

export function joinAll(network: Network, vendor: MockTee) {
  const { Prices, joining } = definitions(vendor)
  return { stream: network.streams.consume(Items), group: network.groups.join(joining), map: network.collections.reader(Prices) }
}

export function counter() {
  let total = 0
  return {
    name: 'counter',
    apply: (by: number) => (total += by),
    query: (_: string) => total,
    snapshot: () => total,
    install: (state: number) => void (total = state),
  }
}
