import { type Clock, type GroupId, type NetworkId, noMetrics, silentLogger, uniqueId } from '@mosaik/core'
import type { DriverContext, MemberEnvironment } from '../../src/driver/context.ts'
import { GroupMetrics } from '../../src/driver/status/metrics.ts'
import { MemberView } from '../../src/driver/status/view.ts'

/** Builds a context for testing one component alone. It has only a logger, metrics, a view and the given parts. */
export function stubContext<Context extends DriverContext = DriverContext>(
  env: { readonly clock: Clock } & Partial<Record<keyof MemberEnvironment, unknown>>,
  parts: object,
): Context {
  const [networkId, groupId] = [uniqueId('network') as NetworkId, uniqueId('group') as GroupId]
  const metrics = new GroupMetrics(noMetrics, env.clock, networkId, groupId, { name: undefined, kind: 'group' })
  const common = {
    env: { logger: silentLogger, metrics, groupId, ...env },
    view: new MemberView(env.clock),
    leadership: {},
    wake: () => {},
    onAbandoned: () => {},
    readiness: { phase: 'ready' },
  }
  return Object.defineProperties(common, Object.getOwnPropertyDescriptors(parts)) as unknown as Context
}
