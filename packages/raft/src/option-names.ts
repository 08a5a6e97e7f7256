import { optionNames } from '@mosaik/core'
import type { OptionNames } from '@mosaik/core'
import type { ConsensusOptions, SyncOptions } from './group-id.ts'
import type { CallOptions, GroupsOptions, JoinOptions } from './types.ts'

const CONSENSUS = optionNames<ConsensusOptions>('consensus', {
  preset: true,
  heartbeatInterval: true,
  heartbeatJitter: true,
  maxMissedHeartbeats: true,
  electionTimeout: true,
  electionJitter: true,
  bootstrapDelay: true,
  forwardTimeout: true,
  queryTimeout: true,
  maxVoters: true,
  voters: true,
  minMembers: true,
  memberGrace: true,
  recoveryTimeout: true,
})

const SYNC = optionNames<SyncOptions>('sync', { fetchBatchSize: true, snapshotTtl: true, snapshotRequestTimeout: true, fetchTimeout: true })

export const GROUPS: OptionNames = optionNames<GroupsOptions>('groups', { handshakeTimeout: true, quorum: true, storage: true })

export const CALL: OptionNames = optionNames<CallOptions & { consistency: unknown }>('a call to a group', {
  signal: true,
  timeout: true,
  consistency: true,
})

export const JOIN: OptionNames = optionNames<JoinOptions & { machine: unknown }>('groups.join', {
  key: true,
  machine: true,
  consensus: CONSENSUS,
  storage: true,
  preference: optionNames<{ reluctant: number }>('preference', { reluctant: true }),
  requireTicket: true,
  sync: SYNC,
  retention: optionNames<NonNullable<JoinOptions['retention']>>('retention', { entries: true, bytes: true, resubmitBytes: true }),
  resubmit: true,
  quorum: true,
  name: true,
  kind: true,
})
