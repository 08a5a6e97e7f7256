import { post } from './live.ts'

/** Returns the token in the fragment of the URL that `mosaik ui` prints. */
export function tokenIn(hash: string): string | undefined {
  return /^#token=(.+)$/.exec(hash)?.[1]
}

/** Replaces the URL that has the token with `address`, and exchanges the token for a cookie. */
export async function logIn(token: string, address: string): Promise<void> {
  history.replaceState(null, '', address)
  await post('api/session', { token }).catch(() => {}) // on failure, the login form asks for the token
}
