import { type Endpoint, MosaikError } from '@mosaik/core'
import { check, optionNames, perProcess, warnUnknownOptions } from '@mosaik/core/internal'
import { resolveRules } from '@mosaik/discovery/internal'
import { tagFailedGroups } from './driver/failed-tags.ts'
import { recordHistory } from './driver/recorder.ts'
import { NodeReporter } from './driver/reporter.ts'
import { ReportServer } from './driver/server.ts'
import { tagWhileUnready } from './driver/unready-tag.ts'
import type { Inspected, InspectorOptions } from './types.ts'

const INSPECTOR = optionNames<InspectorOptions>('createInspector', { serve: true, names: true, requireTicket: true })
const reporters = perProcess('reporters', () => new WeakMap<Endpoint, NodeReporter>())

/** Returns the reporter of the node that owns this endpoint, if the node has an inspector. */
export function reporterOf(endpoint: Endpoint): NodeReporter | undefined {
  return reporters.get(endpoint)
}

/**
 * Lets other nodes of the network request reports from this node, until the inspector is disposed. Dispose of it before
 * closing the discovery. Throws `ERR_INVALID_OPTION`, or `ERR_ALREADY_EXISTS` if the node already has an inspector.
 */
export function createInspector(node: Inspected, options: InspectorOptions = {}): Disposable {
  const { endpoint } = node.discovery
  check.guard(check.options('options', options), 'requireTicket')
  warnUnknownOptions(endpoint.logger, INSPECTOR, options)
  const { requireTicket } = options
  const { tickets } = resolveRules(requireTicket === undefined ? {} : { requireTicket })
  const isServing = check.boolean('serve', options.serve, { default: true })
  const areNamesShown = check.boolean('names', options.names, { default: node.discovery.showsNames !== false })
  if (reporters.has(endpoint)) throw new MosaikError('ERR_ALREADY_EXISTS', 'this node has an inspector already; close it first')
  const closed = new AbortController()
  const reporter = new NodeReporter(node, recordHistory(node, closed.signal), areNamesShown)
  const server = isServing ? new ReportServer(node.discovery, reporter, tickets) : undefined
  if (!isServing) tagWhileUnready(node, closed.signal)
  tagFailedGroups(node, isServing && requireTicket === undefined, closed.signal)
  reporters.set(endpoint, reporter)
  return {
    [Symbol.dispose]: () => {
      if (reporters.get(endpoint) !== reporter) return
      reporters.delete(endpoint)
      closed.abort()
      server?.close()
    },
  }
}
