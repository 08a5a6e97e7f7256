import { defineStream, groupKey } from 'mosaik'
import type { Network } from 'mosaik'
import { orderBook } from './book.ts'
import type { Fill } from './book.ts'

export const Fills = defineStream<Fill>('tutorial.fills')

/** The key and the state machine are part of the group's id, so all programs take them from here. */
export function joinMarket(network: Network, preference: 'normal' | 'observer') {
  const key = groupKey('a secret that the members of the market share')
  return network.groups.join({ key, machine: orderBook(), replicas: 3, preference })
}
