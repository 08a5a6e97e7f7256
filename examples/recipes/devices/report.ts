import { defineFunction } from 'mosaik/functions'

/** `source` names one run of a device. `offset` is the number of readings that this run has reported before `values`. */
export type Batch = { source: string; offset: number; values: number[] }

export const Report = defineFunction<Batch, void>('report', {}, { idempotent: true })
