import { readFileSync } from 'node:fs'
import { parseAllDocuments } from 'yaml'

export type Role = 'replica' | 'web' | 'worker'

interface Probe {
  readonly httpGet: { readonly path: string; readonly port: string }
}

interface Container {
  readonly command: readonly string[]
  readonly env: readonly { readonly name: string; readonly value?: string }[]
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[]
  readonly resources: { readonly limits: { readonly memory: string } }
  readonly readinessProbe: Probe
  readonly livenessProbe: Probe
}

const [replica, web, worker] = ['deployment', 'clients']
  .flatMap((name) => [...parseAllDocuments(readFileSync(new URL(`../kubernetes/${name}.yaml`, import.meta.url), 'utf8'))])
  .map((document) => document.toJS().spec.template.spec.containers[0]) as [Container, Container, Container]

/** The container of each role, as the Kubernetes manifests describe it. */
export const CONTAINERS: Readonly<Record<Role, Container>> = { replica, web, worker }

/** Returns the URLs of a role's probes, for a pod at `host`. */
export function probesOf(role: Role, host: string): string[] {
  const { ports, readinessProbe, livenessProbe } = CONTAINERS[role]
  return [readinessProbe, livenessProbe].map(
    ({ httpGet: { path, port } }) => `http://${host}:${ports.find(({ name }) => name === port)?.containerPort}${path}`,
  )
}
