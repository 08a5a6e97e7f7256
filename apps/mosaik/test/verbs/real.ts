/** The main case of each verb that needs a socket, or file I/O that virtual time would outrun. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { opened, SAMPLES } from './collections.ts'
import type { Sample } from './collections.ts'
import type { Scene } from './scene.ts'

type Case = (scene: Scene, directory: string) => Promise<void>

function transferCases(verb: string, sample: Sample): Readonly<Record<string, Case>> {
  return {
    async [`${verb} export`]({ node, mosaik }, directory) {
      await opened(sample, await node('ann'), 'full')
      const file = join(directory, 'out.jsonl')
      await mosaik([verb, 'it', 'export', file])
      expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual(sample.entry)
    },
    async [`${verb} import`]({ node, mosaik }, directory) {
      const { content } = await opened(sample, await node('ann'), 'empty')
      const file = join(directory, 'in.jsonl')
      writeFileSync(file, `${JSON.stringify(sample.entry)}\n`)
      await mosaik([verb, 'it', 'import', file])
      expect(content()).toEqual(sample.full)
    },
  }
}

export const REAL: Readonly<Record<string, Case>> = {
  ...Object.fromEntries(Object.entries(SAMPLES).flatMap(([verb, sample]) => Object.entries(transferCases(verb, sample)))),

  async ui({ node, background }) {
    await node('ann')
    await using ui = background('ui --port 0')
    const { url } = await ui.next()
    const { body } = await fetch(new URL('api/overview', String(url)))
    let events = ''
    for await (const text of body!.pipeThrough(new TextDecoderStream())) if ((events += text).includes('"name":"ann"')) break
    expect(events).toContain('"name":"ann"')
  },
}
