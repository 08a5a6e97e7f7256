/** The main test case of each command that needs a socket, or file I/O that virtual time would outrun. */
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { silentLogger } from '@mosaik/core'
import { defineMap } from '@mosaik/node'
import { expect, vi } from 'vitest'
import { FAST, opened, type Sample, SAMPLES } from './collections.ts'
import { Locks } from './coordination.ts'
import type { Scene } from './scene.ts'
import { cookieFor } from '../ui/login.ts'

type Case = (scene: Scene, directory: string) => Promise<void>

function transferCases(command: string, sample: Sample): Readonly<Record<string, Case>> {
  return {
    async [`${command} export`]({ node, mosaik }, directory) {
      await opened(sample, await node('ann'), 'full')
      const file = join(directory, 'out.jsonl')
      await mosaik([command, 'it', 'export', file])
      expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual(sample.entry)
    },
    async [`${command} import`]({ node, mosaik }, directory) {
      const { content } = await opened(sample, await node('ann'), 'empty')
      const file = join(directory, 'in.jsonl')
      writeFileSync(file, `${JSON.stringify(sample.entry)}\n`)
      await mosaik([command, 'it', 'import', file])
      expect(content()).toEqual(sample.full)

      const replace = () => mosaik([command, 'it', 'import', file, '--replace'])
      writeFileSync(file, '')
      await expect(replace()).rejects.toThrow(/no entries|empty/)
      writeFileSync(file, `${JSON.stringify(sample.entry).replaceAll('"k"', '"l"').replace('"v"', '"w"')}\n`)
      if (command === 'once') return expect(replace()).rejects.toThrow('already has a different value')
      await replace()
      expect(JSON.stringify(content())).toBe(JSON.stringify(sample.full).replace('"k"', '"l"').replace('"v"', '"w"'))
    },
  }
}

export const REAL: Readonly<Record<string, Case>> = {
  ...Object.fromEntries(Object.entries(SAMPLES).flatMap(([command, sample]) => Object.entries(transferCases(command, sample)))),

  async backup({ node, mosaik }, directory) {
    const ann = await node('ann')
    await opened(SAMPLES['map']!, ann, 'full')
    const file = join(directory, 'shop.gz')
    writeFileSync(file, 'older', { mode: 0o644 })
    expect(await mosaik(['backup', file])).toMatchObject([{ name: 'it', kind: 'map', entries: 1, isStale: false }])
    expect(statSync(file).mode & 0o777).toBe(0o600)

    const complete = readFileSync(file)
    await ann.collections.writer(defineMap('vault', undefined, { ...FAST, secret: 'sesame' })).insert('k', 'v')
    await expect(mosaik(['backup', file])).rejects.toMatchObject({ code: 'ERR_INCOMPLETE', message: expect.stringContaining('a secret') })
    await expect(mosaik(['backup', file], { signal: AbortSignal.abort() })).rejects.toMatchObject({ code: 'ERR_INTERRUPTED' })
    expect(readFileSync(file)).toEqual(complete)
    expect(readdirSync(directory).toSorted()).toEqual(['shop.gz', 'shop.gz.incomplete'])
    await expect(mosaik(['restore', `${file}.incomplete`, '--check'])).rejects.toMatchObject({ code: 'ERR_INCOMPLETE' })
  },
  async history({ node, mosaik, background }, directory) {
    await opened(SAMPLES['map']!, await node('ann'), 'full')
    const history = join(directory, 'history')
    const file = join(directory, 'then.gz')
    await using _archiver = background(`backup ${history} --follow`)
    await vi.waitFor(() => mosaik(['history', history, '--max-lag', '1m']), { timeout: 60_000, interval: 200 })
    await mosaik(['history', history, '--at', 'latest', '--out', file])
    expect(await mosaik(['restore', file, '--check'])).toMatchObject([{ name: 'it', kind: 'map', entries: 1 }])
  },
  async restore({ node, mosaik }, directory) {
    const { content } = await opened(SAMPLES['map']!, await node('ann'), 'full')
    const file = join(directory, 'shop.gz')
    await mosaik(['backup', file])
    await mosaik('map it set other 1')
    await expect(mosaik(['restore', file])).rejects.toThrow('pass --replace to write 0 and remove 1')
    expect(await mosaik(['restore', file, '--replace'])).toMatchObject([{ name: 'it', written: 0, removed: 1, differing: 0 }])
    expect(content()).toEqual([['k', 'v']])

    const logger = { ...silentLogger, warn: vi.fn<() => void>() }
    expect(await mosaik(['restore', file, '--check', '--exclude', 'ti'], { logger })).toMatchObject([{ name: 'it' }])
    expect(logger.warn.mock.calls).toEqual([[expect.stringContaining('matches nothing in the file'), 'ti']])
  },
  async 'locks run'({ node, mosaik }, directory) {
    const locks = (await node('ann')).collections.writer(Locks)
    const earlier = await locks.acquire('front')
    await earlier.release()
    const file = join(directory, 'token')
    const [held] = await mosaik(['locks', 'doors', 'run', 'front', '--', 'sh', '-c', 'printf %s "$MOSAIK_LOCK_TOKEN" > "$0"', file])
    expect(held).toEqual({ lock: 'front', mode: 'exclusive', token: Number(readFileSync(file, 'utf8')) })
    expect(held?.['token']).toBeGreaterThan(earlier.token)
    expect(locks.holders('front').value).toEqual([])
  },
  async ui({ node, background }) {
    await node('ann')
    await using ui = background('ui --port 0')
    const { url } = await ui.next()
    const overview = new URL('api/overview', String(url))
    expect((await fetch(overview)).status).toBe(401)
    const { body } = await fetch(overview, { headers: cookieFor(String(url)) })
    let events = ''
    for await (const text of body!.pipeThrough(new TextDecoderStream())) if ((events += text).includes('"name":"ann"')) break
    expect(events).toContain('"name":"ann"')
  },
}
