import { defineWorkQueue } from 'mosaik'

export const Jobs = defineWorkQueue<{ seconds: number }>('jobs')
