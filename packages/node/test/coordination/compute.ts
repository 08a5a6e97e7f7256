import type { ActiveJob } from '../../src/index.ts'

/** Keeps its thread busy for `data` ms. */
// oxlint-disable-next-line import/no-default-export -- `inThreads` runs the default export
export default function compute({ data }: ActiveJob<number>): void {
  for (const end = performance.now() + data; performance.now() < end;);
}
