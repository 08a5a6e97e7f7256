import type { Child } from '../child.ts'
import { freePorts } from '../ports.ts'
import type { Context } from '../quick/section.ts'

/** Starts replicas in memory that run BullMQ. The first of `callers` is the leader. */
export async function startBullmqReplicas(
  row: string,
  { current }: Context,
  stack: AsyncDisposableStack,
  count: number = 3,
): Promise<{ callers: Child[]; pids: number[]; ports: readonly number[] }> {
  const ports = await freePorts(count)
  const children = ports.map((port) => stack.adopt(current.launch(row, 'bullmq-replica', { ports, port }), (child) => child.stop()))
  const roles = await Promise.all(children.map((child) => child.next<{ isLeader: boolean }>('joined')))
  const callers = [true, false].flatMap((wanted) => children.filter((_, i) => roles[i]?.isLeader === wanted))
  await Promise.all(callers.map((child) => child.next('ready')))
  return { callers, ports, pids: callers.map(({ pid }) => pid) }
}
