import { createNetwork, defineMap } from 'mosaik'
import type { Network, PeerId } from 'mosaik'

export interface Job {
  readonly seconds: number
  readonly state: 'waiting' | 'running' | 'done'
  readonly worker?: PeerId
}

export const Jobs = defineMap<string, Job>('jobs')

/** Joins the network. All programs of the queue use this function. */
export function join(): Promise<Network> {
  return createNetwork('my-queue', { zeroConfig: 'machine' })
}
