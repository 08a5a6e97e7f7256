import { createNetwork, defineMap } from 'mosaik'
import { z } from 'zod'

const User = z.looseObject({ name: z.string().trim() })
const NewUser = User.extend({ plan: z.string().default('free') })

await using old = await createNetwork('my-app', { listen: ['127.0.0.1:0'] })
await old
  .database('shop')
  .writer(defineMap('users', { key: z.string(), value: User }))
  .set('kim', { name: ' Kim ' })

await using updated = await createNetwork('my-app', { client: true, listen: [], bootstrap: old.local.addresses })
const users = updated.database('shop').reader(defineMap('users', { key: z.string(), value: NewUser }))
await updated.ready()
console.log(users.get('kim')) // { name: 'Kim', plan: 'free' }: trimmed by the write, completed by the read
