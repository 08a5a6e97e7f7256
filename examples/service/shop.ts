import { defineMap, defineWorkQueue } from 'mosaik'
import { z } from 'zod'

// A loose object keeps the fields that a later version adds.
export const Order = z.looseObject({
  item: z.string(),
  quantity: z.number().int().positive(),
  priority: z.number().default(0),
})
export const Orders = defineMap('orders', { key: z.string(), value: Order })
export const Logins = defineMap<string, { customer: string }>('logins')
export const Requests = defineMap<string, number>('requests')
export const Mails = defineWorkQueue<{ subject: string }>('mails', {}, { attempts: 10 })
export const Reports = defineWorkQueue<null>('reports')
