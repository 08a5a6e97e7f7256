import { tell } from './role.ts'

/** A Node process that loads nothing: the baseline of the role `idle`. */
export async function run(): Promise<void> {
  tell({ type: 'ready' })
}
