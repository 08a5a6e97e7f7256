// Type tests, which are compiled but never run.
import type { SqlClient } from '../../src/index.ts'

declare const client: SqlClient

// The manual shows these calls.
await client.group.upgrade()
await client.group.recover()
export const saved: { bytes: number } = await client.group.backup({ to: 'shop.db' })

// @ts-expect-error A node without a copy does not have this property.
export const isLeader: boolean = client.group.isLeader
