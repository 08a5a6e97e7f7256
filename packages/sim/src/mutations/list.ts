import { FIRST_CLIENT_SEED } from '../form.ts'
import { FIRST_FLEET_SEED } from '../releases/fleets/plan.ts'
import { BULLMQ_FAULTS } from './bullmq.ts'
import { CLIENT_MUTATIONS } from './clients.ts'
import { COLLECTIONS_FAULTS } from './collections.ts'
import { JOBS_FAULTS, LOCKS_FAULTS, MAP_FAULTS, TOPIC_FAULTS } from './coordination.ts'
import { DATABASE_FAULTS } from './database.ts'
import { FUNCTIONS_FAULTS } from './functions.ts'
import { GROUPS_FAULTS } from './groups.ts'
import { HISTORY_FAULTS } from './history.ts'
import type { Mutation } from './mutation.ts'
import { NETWORK_FAULTS } from './network.ts'
import { OPERATIONS_FAULTS } from './operations.ts'
import { PRESSURE_FAULTS } from './pressure.ts'
import { FLEET_FAULTS, RELEASES_FAULTS } from './releases.ts'

export const MUTATIONS: readonly Mutation[] = [
  ...GROUPS_FAULTS.map((fault) => ({ ...fault, world: 'groups' as const })),
  ...COLLECTIONS_FAULTS.map((fault) => ({ ...fault, world: 'collections' as const })),
  ...NETWORK_FAULTS.map((fault) => ({ ...fault, world: 'network' as const })),
  ...OPERATIONS_FAULTS.map((fault) => ({ ...fault, world: 'operations' as const })),
  ...RELEASES_FAULTS.map((fault) => ({ ...fault, world: 'releases' as const })),
  ...FLEET_FAULTS.map((fault) => ({ from: FIRST_FLEET_SEED, ...fault, world: 'releases' as const })),
  ...FUNCTIONS_FAULTS.map((fault) => ({ ...fault, world: 'functions' as const })),
  ...DATABASE_FAULTS.map((fault) => ({ ...fault, world: 'database' as const })),
  ...BULLMQ_FAULTS.map((fault) => ({ ...fault, world: 'bullmq' as const })),
  ...MAP_FAULTS.map((fault) => ({ ...fault, world: 'map' as const })),
  ...LOCKS_FAULTS.map((fault) => ({ ...fault, world: 'locks' as const })),
  ...JOBS_FAULTS.map((fault) => ({ ...fault, world: 'jobs' as const })),
  ...TOPIC_FAULTS.map((fault) => ({ ...fault, world: 'topic' as const })),
  ...PRESSURE_FAULTS.map((fault) => ({ ...fault, world: 'pressure' as const, from: 1_001 })),
  ...HISTORY_FAULTS.map((fault) => ({ ...fault, world: 'history' as const })),
  ...CLIENT_MUTATIONS.map((mutation) => ({ ...mutation, from: FIRST_CLIENT_SEED })),
]
