// Compiled, never run: writes take a schema's input, reads return its output, and programs that name only the output still compile.
import type { Datum, StandardSchemaV1 } from '@mosaik/core'
import { z } from 'zod'
import { defineCell, defineMap, defineOnce, definePriorityQueue, defineSet, defineVec } from '../../src/index.ts'
import type { CellWriter, Collections, Definition, MapReader, MapWriter, VecWriter } from '../../src/index.ts'

declare const collections: Collections

const Job = z.object({ state: z.string(), priority: z.number().default(0) })
type Job = z.output<typeof Job>
const Length = z.string().transform((text) => text.length)
const Jobs = defineMap('jobs', { key: z.string(), value: Job })
const input = { state: 'new' }

export async function inputs(): Promise<void> {
  const jobs = collections.writer(Jobs)
  const previous: Job | undefined = (await jobs.insert('a', input)).result
  await jobs.extend([['a', input]])
  await jobs.compareExchange('a', previous, input)
  jobs.get('a')?.priority.toFixed()
  // @ts-expect-error neither input nor output
  await jobs.insert('a', { priority: 1 })
  await collections.writer(defineVec('v', Job)).pushBack(input)
  await collections.writer(defineSet('s', Length)).insert('text')
  await collections.writer(defineOnce('o', Job)).write(input)
  await collections.writer(defineCell('c', z.coerce.date())).write('2020-01-01')
  const cell = collections.writer(defineCell('c', Length))
  await cell.compareExchange(cell.get() satisfies number | undefined, 'text')
  const queue = collections.writer(definePriorityQueue('q', { priority: Length, value: Job }))
  await queue.insert('high', 'key', input)
  queue.min() satisfies readonly [number, unknown, Job] | undefined
}

declare function first<K, V>(map: MapWriter<K, V>): V
declare function open<K, V>(definition: Definition<MapReader<K, V>, MapWriter<K, V>>): V
declare const untyped: { '~standard': { version: 1; vendor: string; validate(value: unknown): { value: number } } }

export async function released<T>(datum: Datum<T>, schema: z.ZodType<T>, standard: StandardSchemaV1<unknown, T>): Promise<unknown> {
  const annotated: MapWriter<string, Job> = collections.writer(Jobs)
  const explicit: MapWriter<string, Job> = collections.writer(defineMap<string, Job>('jobs', { value: Job }))
  const lengths: VecWriter<number> = collections.writer(defineVec('v', Length))
  const generic: CellWriter<T>[] = [defineCell('c', datum), defineCell('c', schema), defineCell('c', standard)].map((each) =>
    collections.writer(each),
  )
  const inferred = [first(collections.writer(Jobs)), open(Jobs)]
  // @ts-expect-error a schema that declares no input type is written with its output
  await collections.writer(defineCell('c', untyped)).write('text')
  return [annotated, explicit, lengths, generic, inferred.map(({ priority }) => priority.toFixed())]
}
