import { Agent, type IncomingMessage, request } from 'node:http'
import { json } from 'node:stream/consumers'

interface Pipeline {
  readonly results?: readonly { readonly type: string }[]
}

/** A caller of libSQL's protocol on `node:http` alone. It sends the request of libSQL's client, and parses the JSON of the response. */
export class PlainHrana {
  readonly #agent = new Agent({ keepAlive: true })
  readonly #url: URL
  readonly #token: string

  constructor(url: string, token: string) {
    this.#url = new URL('/v2/pipeline', url)
    this.#token = token
  }

  async execute(sql: string, args: readonly (string | number)[]): Promise<void> {
    const stmt = { sql, args: args.map((value) => ({ type: typeof value === 'string' ? 'text' : 'float', value })), want_rows: true }
    const response = await this.#post(JSON.stringify({ requests: [{ type: 'execute', stmt }, { type: 'close' }] }))
    const pipeline = (await json(response)) as Pipeline
    if (pipeline.results?.[0]?.type !== 'ok') throw new Error(`the statement failed: ${JSON.stringify(pipeline)}`)
  }

  #post(body: string): Promise<IncomingMessage> {
    const headers = { authorization: `Bearer ${this.#token}`, 'content-type': 'application/json' }
    return new Promise((resolve, reject) => {
      request(this.#url, { method: 'POST', agent: this.#agent, headers }, resolve).on('error', reject).end(body)
    })
  }
}
