import { expect, test } from 'vitest'
import { memoryOf } from '../src/system/memory.ts'

const MIB = 2 ** 20
const NONE = '9223372036854771712'
const FACTS = { read: () => undefined, machine: 16_384 * MIB, constrained: Infinity, heapLimit: 4_192 * MIB, flags: '' }

test.for([
  ['no limit', '0::/', { 'memory.max': 'max', 'memory.high': 'max' }, 16_384, 'the host'],
  ['a container of v2', '0::/', { 'memory.max': 512 * MIB }, 512, 'memory.max'],
  ['a throttled service', '0::/a', { 'a/memory.max': 512 * MIB, 'a/memory.high': 400 * MIB }, 400, 'a/memory.high'],
  ['a parent of v2', '0::/task/app', { 'task/memory.max': 256 * MIB, 'task/app/memory.max': 512 * MIB }, 256, 'task/memory.max'],
  ['a limit above the machine', '0::/', { 'memory.max': 32_768 * MIB }, 16_384, 'the host'],
  [
    'a reservation of v1, which limits nothing',
    '5:cpu:/other\n4:blkio,memory:/task\n0::/',
    { 'memory/task/memory.limit_in_bytes': 2_048 * MIB, 'memory/task/memory.soft_limit_in_bytes': 128 * MIB },
    2_048,
    'memory/task/memory.limit_in_bytes',
  ],
  [
    "a container of v1 that sees the host's path, and not its parent",
    '4:memory:/ecs/task/app',
    { 'memory/memory.limit_in_bytes': NONE, 'memory/memory.stat': `cache 4096\nhierarchical_memory_limit ${256 * MIB}\nrss 8192` },
    256,
    'memory/memory.stat',
  ],
])('the memory under %s', ([, cgroup, files, mib, source]) => {
  const read = (path) =>
    path === '/proc/self/cgroup' ? `${cgroup}\n` : files[path.replace('/sys/fs/cgroup/', '')]?.toString().concat('\n')
  const found = memoryOf({ ...FACTS, read, constrained: 128 * MIB })
  expect([found.total / MIB, found.source.replace('/sys/fs/cgroup/', '')]).toEqual([mib, source])
})

test('a process that may not read the cgroups relies on its runtime', () => {
  expect(memoryOf({ ...FACTS, constrained: 512 * MIB })).toMatchObject({ total: 512 * MIB, source: 'the container' })
})

// The heap limits are those that Node reports under these conditions.
test.for([
  ['the defaults', { heapLimit: 4_192 }, 4_096],
  ['the defaults in a container', { heapLimit: 268, constrained: 512 * MIB }, 256],
  ['the last of two flags', { heapLimit: 144, flags: '--max-old-space-size=900 --max_old_space_size=48' }, 48],
  ['a larger semi-space', { heapLimit: 4_480, flags: '--max-semi-space-size=100' }, 4_096],
  ['a flag that the process cannot see', { heapLimit: 196 }, 100],
  ['Bun', {}, Infinity],
])('the old space under %s', ([, facts, mib]) => {
  expect(memoryOf({ ...FACTS, ...facts, heapLimit: facts.heapLimit && facts.heapLimit * MIB }).heap / MIB).toBe(mib)
})
