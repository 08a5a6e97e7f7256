import { Argument, type ProgramCommand } from '@mosaik/cli'
import { MosaikError } from '@mosaik/node'
import { contextOf, type Contexts, readContexts, withoutSecrets, writeContexts } from '../contexts.ts'
import { invalidOption } from '../errors.ts'
import { createScreen, type Screen } from '../terminal/screen.ts'
import { suggestNames } from '../terminal/suggestions.ts'
import { quoted, sanitize } from '../terminal/text.ts'

const ACTIONS = ['ls', 'save', 'use', 'delete'] as const

interface ContextFlags {
  readonly action: (typeof ACTIONS)[number]
  readonly name?: string
}

export const context: ProgramCommand<ContextFlags> = {
  name: 'context',
  description: 'Saves the flags of a network under a name: save NAME --network-id …, use NAME, ls, delete NAME.',
  json: 'values',
  operands: [new Argument('[action]', 'what to do').choices(ACTIONS).default('ls'), new Argument('[name]', 'name of the context')],
  async main({ options, output }) {
    const { action, name } = options
    const saved = readContexts()
    const screen = createScreen(output, options)
    if (action === 'ls') {
      for (const [each, variables] of Object.entries(saved.contexts)) {
        const hasSecret = 'MOSAIK_SECRET' in variables
        const closed = (variables['MOSAIK_NETWORK_SECRET']?.trim() ?? 'none') !== 'none' && { hasNetworkSecret: true }
        output.value({ name: each, isCurrent: each === saved.current, variables: withoutSecrets(variables), hasSecret, ...closed })
      }
      return list(saved, screen)
    }
    if (name === undefined) throw invalidOption(`the context name is missing; use: mosaik context ${action} NAME`)
    const next = action === 'save' ? withSaved(saved, name, contextOf({ ...options })) : without(saved, name, action)
    const file = writeContexts(next)
    output.value({ name, isCurrent: next.current === name })
    screen.line(action === 'delete' ? `deleted ${sanitize(name)}` : `${sanitize(name)} is used from now on; it is saved in ${file}`)
  },
}

function withSaved({ contexts }: Contexts, name: string, variables: Contexts['contexts'][string]): Contexts {
  if (variables['MOSAIK_NETWORK_ID'] === undefined) {
    throw invalidOption('a context needs the name of its network; pass it with --network-id')
  }
  return { current: name, contexts: { ...contexts, [name]: variables } }
}

function without({ current, contexts }: Contexts, name: string, action: 'use' | 'delete'): Contexts {
  if (!Object.hasOwn(contexts, name)) {
    throw new MosaikError('ERR_NOT_FOUND', `no context is called ${quoted(name)}${suggestNames(name, Object.keys(contexts))}`)
  }
  if (action === 'use') return { current: name, contexts }
  const { [name]: _deleted, ...others } = contexts
  return { current: current === name ? undefined : current, contexts: others }
}

function list({ current, contexts }: Contexts, screen: Screen): void {
  const rows = Object.entries(contexts).map(
    ([name, { MOSAIK_NETWORK_ID: network = '', MOSAIK_PEERS: peers = '', MOSAIK_ZERO_CONFIG: reach = '' }]) => [
      { text: `${name === current ? '* ' : '  '}${sanitize(name)}`, ...(name === current && { colour: 'green' as const }) },
      sanitize(network),
      reach,
      sanitize(peers),
    ],
  )
  if (rows.length === 0) return screen.line('no context is saved; to save one, run: mosaik context save NAME --network-id …')
  screen.table([{ title: '  CONTEXT' }, { title: 'NETWORK', min: 10 }, { title: 'REACH' }, { title: 'PEERS', min: 10 }], rows)
}
