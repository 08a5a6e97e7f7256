import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'

export interface Registry extends AsyncDisposable {
  readonly url: string
  published(): readonly string[]
  /** Returns variables under which npm is logged in to this registry, and knows no other. Its files go to `directory`. */
  environment(directory: string): NodeJS.ProcessEnv
}

/** The body of npm's request to publish. It is also a valid description of the package. */
interface Publication {
  readonly _attachments: Readonly<Record<string, { readonly data: string }>>
}

/** Starts an npm registry on loopback, which keeps the last published version of each package. */
export async function startRegistry(): Promise<Registry> {
  const packages = new Map<string, Publication>()
  const server = createServer((request, response) => {
    const [name = '', archive] = decodeURIComponent(request.url ?? '')
      .slice(1)
      .split('/-/')
    const found = packages.get(name)
    if (request.method === 'PUT') {
      void json(request).then((body) => {
        packages.set(name, body as Publication)
        response.end('{}')
      })
    } else if (found === undefined) response.writeHead(404).end('{}')
    else if (archive === undefined) response.end(JSON.stringify(found))
    else response.end(Buffer.from(found['_attachments'][archive]?.data ?? '', 'base64'))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`
  const url = `http://${host}/`
  return {
    url,
    published: () => [...packages.keys()],
    environment(directory) {
      writeFileSync(join(directory, 'user.npmrc'), `registry=${url}\n//${host}/:_authToken=test\nupdate-notifier=false\n`)
      return {
        PATH: process.env['PATH'],
        npm_config_userconfig: join(directory, 'user.npmrc'),
        npm_config_globalconfig: join(directory, 'global.npmrc'),
        npm_config_cache: join(directory, 'cache'),
      }
    },
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  }
}
