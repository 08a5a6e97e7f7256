/** A node that has the network's secret and at most a read key, and poses as a replica. */
import { type ByteStream, type CloseReason, CloseReasons, createLink, type Link, type PeerId } from '@mosaik/core'
import { type CollectionReport, type GroupReport, inspect, type NodeReport } from '@mosaik/inspect'
import type { Network } from '@mosaik/node'
import type { GroupKey } from '@mosaik/raft'
import { INSPECT_PROTOCOL } from '../../../packages/inspect/src/wire/protocol.ts'
import { encodeReport } from '../../../packages/inspect/src/wire/report.ts'
import { callerSecretOf } from '../../../packages/raft/src/group-key.ts'
import { PieceSender } from '../../../packages/raft/src/link/pieces.ts'
import { CLIENT_PROTOCOL } from '../../../packages/raft/src/link/wire.ts'
import { KeyProver } from '../../../packages/raft/src/server/key-prover.ts'
import { HISTORY_PROTOCOL } from '../../../packages/raft/src/wire/history.ts'
import { KEY_PROOF_PROTOCOL } from '../../../packages/raft/src/wire/key-proof.ts'
import {
  ASK_PROTOCOL,
  decodeSteerRequest,
  encodeSteerRequest,
  STEER_PROTOCOL,
  steerProof,
} from '../../../packages/raft/src/wire/steering.ts'

export interface Pose {
  /** The replica that it imitates. */
  readonly replica: PeerId
  /** With a read key, it passes requests on to the replica, and replaces `honest` with `forged` in the answers. */
  readonly readKey?: GroupKey
  /** Changes its copy of the replica's report. */
  readonly forge?: (report: NodeReport) => NodeReport
  /** What it does when it is asked for a proof. By default it sends the replica's. With a key, it signs. */
  readonly proof?: 'copied' | 'silent' | 'unsupported' | GroupKey
  /** Its answer to every request, in place of the replica's. */
  readonly refusal?: CloseReason
}

/** Makes a copied report the most advanced one, and that of the leader. */
function ahead(report: NodeReport, me: PeerId): NodeReport {
  const later = <T extends Pick<CollectionReport, 'version'>>(each: T): T => ({
    ...each,
    version: { ...each.version, index: each.version.index + 1 },
  })
  const leading = (each: GroupReport): GroupReport => {
    const members = each.members.map((member) => ({ ...member, peerId: me }))
    return { ...each, applied: each.applied + 1, term: each.term + 1, role: 'leader', leader: me, members }
  }
  return {
    ...report,
    node: { ...report.node, peerId: me, label: 'impostor' },
    groups: report.groups.map(leading),
    collections: report.collections.map(later),
    databases: (report.databases ?? []).map(later),
  }
}

/** Resolves with the actions that other nodes ask of the impostor from then on. */
export async function pose(
  network: Network,
  { replica, readKey, forge = (report) => report, proof = 'copied', refusal }: Pose,
): Promise<string[]> {
  const { endpoint, catalog } = network.discovery
  const linkOf = (stream: ByteStream): Link => createLink(stream, { clock: endpoint.clock, firstMessageMs: 0 })
  const take = (protocol: string, serve: (link: Link) => Promise<unknown>): void => {
    endpoint.unhandle(protocol)
    endpoint.handle(protocol, (stream) => void serve(linkOf(stream)).catch(() => {}))
  }
  const relay = async (link: Link, protocol: string, first: Uint8Array): Promise<void> => {
    const upstream = linkOf(await endpoint.open(replica, protocol))
    upstream.send(first)
    link.onMessage((message) => void upstream.send(message))
    upstream.onMessage(
      (message) => void link.send(Buffer.from(Buffer.from(message).toString('latin1').replaceAll('honest', 'forged'), 'latin1')),
    )
    void link.closed.then(() => upstream.close(CloseReasons.Success))
    void upstream.closed.then((reason) => link.close(reason))
  }

  await catalog.until((peers) => peers.has(replica))
  const report = forge(ahead(await inspect(network, replica), endpoint.id))
  for (const group of catalog.value.get(replica)?.groups ?? []) network.discovery.advertise({ group })
  const began = endpoint.clock.now()
  take(INSPECT_PROTOCOL, async (link) => {
    await link.receive()
    link.send(encodeReport({ ...report, at: report.at + (endpoint.clock.now() - began) }))
  })
  take(KEY_PROOF_PROTOCOL, async (link) => proof === 'copied' && relay(link, KEY_PROOF_PROTOCOL, await link.receive()))
  if (proof === 'unsupported') endpoint.unhandle(KEY_PROOF_PROTOCOL)
  if (typeof proof === 'object') proveWith(network, () => report.groups.map(({ id }) => [id, proof]))
  const asked: string[] = []
  if (readKey === undefined) return asked
  for (const protocol of [STEER_PROTOCOL, ASK_PROTOCOL, HISTORY_PROTOCOL, CLIENT_PROTOCOL])
    take(protocol, async (link) => {
      const request = decodeSteerRequest(await link.receive())
      asked.push(request.action)
      if (refusal !== undefined) return link.close(refusal)
      if (protocol === CLIENT_PROTOCOL && proof === 'unsupported') return welcome(link)
      const parties = { networkId: endpoint.networkId, caller: endpoint.id, member: replica }
      await relay(link, protocol, encodeSteerRequest({ ...request, proof: steerProof(callerSecretOf(readKey), request, parties) }))
    })
  return asked
}

/** Welcomes a client as a member of 0.14 does, but with a guessed proof. */
function welcome(link: Link): void {
  new PieceSender(link).send([new Uint8Array(32), null])
}

/** Replaces the keys that a node proves. */
export function proveWith({ discovery: { endpoint } }: Network, keys: ConstructorParameters<typeof KeyProver>[1]): void {
  endpoint.unhandle(KEY_PROOF_PROTOCOL)
  void new KeyProver(endpoint, keys)
}

/** Makes a replica seem too busy for its first proofs. */
export function failProofs(network: Network, key: GroupKey, count: number = 1): void {
  let asked = 0
  proveWith(network, () => (++asked <= count ? [] : network.groups.describe().map(({ id }) => [id, key])))
}

/** Makes a replica send no more reports. */
export function hideReports({ discovery }: Network): void {
  discovery.endpoint.unhandle(INSPECT_PROTOCOL)
}

/** Returns a function that changes the definitions of a report's databases and of their collections. */
export function withDefinitions(change: Partial<CollectionReport['definition']>): (report: NodeReport) => NodeReport {
  const changed = <T extends Pick<CollectionReport, 'definition'>>(each: T): T => ({
    ...each,
    definition: { ...each.definition, ...change },
  })
  return (report) => ({
    ...report,
    databases: (report.databases ?? []).map((each) => ({ ...changed(each), collections: each.collections.map(changed) })),
  })
}
