import { rolldown } from 'rolldown'
import { expect, it } from 'vitest'
import { shortened } from '../portable-build.ts'

const MODULES: Readonly<Record<string, string>> = {
  entry: `export { Greeter } from 'layers'`,
  layers: `
    const complain = (longLocalName) => { throw new Error('#tag ' + longLocalName + ' ≠') }
    export class Greeter {
      #privateField = 'never'
      #privateArrow = (value) => { complain(value); complain(this.#privateField) }
      #privateMethod(value) { if (#privateMethod in this) [value].forEach(this.#privateArrow); complain(this.#privateField) }
      greet(value) { this.#privateMethod(value); this.#privateMethod(value) }
    }`,
}

it('a shortened chunk is ASCII, and keeps its texts and the names in stack traces', async () => {
  const modules = { name: 'modules', resolveId: (id: string) => id, load: (id: string) => MODULES[id] }
  await using build = await rolldown({ input: 'entry', plugins: [modules, shortened(['layers'])] })
  const { output } = await build.generate({ codeSplitting: { groups: [{ name: 'layers', test: /layers/ }] } })
  const { code } = output.find(({ name }) => name === 'layers') as { code: string }
  expect(code).toMatch(/^[\t\n -~]+$/)
  expect(code).not.toMatch(/longLocalName|privateField/)
  expect(code).toMatch(/\ngreet\(/)
  const [Greeter] = Object.values(await import(`data:text/javascript;base64,${btoa(code)}`)) as [new () => { greet(to: string): void }]
  const error = await Promise.try(() => new Greeter().greet('you')).catch((cause: unknown) => cause)
  expect((error as Error).stack).toMatch(
    /^Error: #tag you ≠\n +at complain .*\n +at #privateArrow .*\n.*\n +at #privateMethod .*\n +at Greeter\.greet /,
  )
})
