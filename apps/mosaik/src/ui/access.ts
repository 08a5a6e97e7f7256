import { createHash, timingSafeEqual } from 'node:crypto'
import type { IncomingHttpHeaders } from 'node:http'

/**
 * The reason why an HTTP route is exempt from access checks. A `public` route reveals nothing about the network: its
 * content is always the same. The `login` route checks the token itself.
 */
export type Exemption = 'public' | 'login'

export interface Incoming {
  readonly method: string | undefined
  readonly headers: IncomingHttpHeaders
  /**
   * The requested route's exemption from access checks. Undefined if the route has none, or if the path matches no
   * route.
   */
  readonly exemption: Exemption | undefined
}

export interface AccessRules {
  /**
   * The token that HTTP requests must present. It also defeats DNS rebinding, because a browser sends its cookie only to the host name
   * under which the user has logged in.
   */
  readonly token: string
  /**
   * Name of the cookie that holds the token. It must differ between servers on one host, because browsers share cookies
   * across ports.
   */
  readonly cookie: string
  readonly canWrite: boolean
}

export interface AccessDenial {
  readonly status: number
  readonly text: string
}

/**
 * The allowed values of the `Sec-Fetch-Site` header. The page itself sends `same-origin`, and the address bar sends
 * `none`. Clients that are not browsers omit the header.
 */
const OWN: ReadonlySet<string | undefined> = new Set(['same-origin', 'none', undefined])

/** Checks a request before it reaches any route. Returns the reason for denying it, or undefined if it is allowed. */
export function checkAccess({ method, headers, exemption }: Incoming, { token, cookie, canWrite }: AccessRules): AccessDenial | undefined {
  const { origin } = headers
  const host = headers.host?.toLowerCase() ?? ''
  if (method !== 'GET' && method !== 'HEAD' && method !== 'POST')
    return { status: 405, text: 'the HTTP method is not allowed; use GET, HEAD or POST' }
  if (exemption === 'public') return undefined
  if (!OWN.has(headers['sec-fetch-site'] as string | undefined) || (origin !== undefined && URL.parse(origin)?.host !== host))
    return { status: 403, text: 'requests from other sites are not allowed' }
  if (exemption !== 'login' && !matchesSecret(cookieOf(headers, cookie), token))
    return { status: 401, text: 'a valid token is required; use the token that mosaik ui has printed' }
  if (method !== 'POST') return undefined
  if (headers['content-type'] !== 'application/json')
    return { status: 415, text: 'the content type of the request must be application/json' }
  if (!canWrite && exemption !== 'login')
    return { status: 403, text: 'this page is read-only; to make changes, start mosaik ui with --write' }
  return undefined
}

/** Compares a given value with the secret in constant time. */
export function matchesSecret(given: string | undefined, secret: string): boolean {
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest()
  return given !== undefined && timingSafeEqual(digest(given), digest(secret))
}

function cookieOf({ cookie = '' }: IncomingHttpHeaders, name: string): string | undefined {
  const found = cookie.split('; ').find((pair) => pair.startsWith(`${name}=`))
  return found?.slice(name.length + 1)
}
