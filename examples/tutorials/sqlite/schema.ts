import { sql } from 'drizzle-orm'
import { integer, sqliteTable, text } from 'drizzle-orm/sqlite-core'

export const orders = sqliteTable('orders', {
  id: integer().primaryKey(),
  item: text().notNull(),
  at: text().default(sql`CURRENT_TIMESTAMP`),
})
