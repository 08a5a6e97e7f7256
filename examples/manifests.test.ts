import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { parse, parseAllDocuments } from 'yaml'

const read = (name: string): string => readFileSync(new URL(`service/${name}`, import.meta.url), 'utf8')
const [runAsUser, runAsGroup] = /^USER (\d+):(\d+)$/m.exec(read('Dockerfile'))!.slice(1).map(Number)

it.each([
  ['deployment', ['pod-template-hash'], {}],
  ['statefulset', undefined, { fsGroup: runAsGroup }],
])('the pods of %s.yaml spread, have their memory set, and meet Pod Security restricted', (name, matchLabelKeys, volume) => {
  const { metadata, spec } = parse(read(`kubernetes/${name}.yaml`)).spec.template
  const spread = { maxSkew: 1, whenUnsatisfiable: 'ScheduleAnyway', labelSelector: { matchLabels: metadata.labels }, matchLabelKeys }
  expect(spec.topologySpreadConstraints).toEqual(
    ['topology.kubernetes.io/zone', 'kubernetes.io/hostname'].map((topologyKey) => ({ ...spread, topologyKey })),
  )
  expect(spec.securityContext).toMatchObject({
    runAsNonRoot: true,
    runAsUser,
    runAsGroup,
    seccompProfile: { type: 'RuntimeDefault' },
    ...volume,
  })
  expect(spec.containers).toMatchObject([
    {
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
      resources: { requests: { memory: '512Mi' }, limits: { memory: '512Mi' } },
      env: expect.arrayContaining([
        { name: 'MOSAIK_ZONE', valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } } },
      ]),
    },
  ])
})

it('the clients meet Pod Security restricted, and only the web pods get requests', () => {
  const all = (name: string) => parseAllDocuments(read(`kubernetes/${name}.yaml`)).map((document) => document.toJS())
  const [replica, ...clients] = ['deployment', 'clients', 'job'].flatMap(all).map(({ spec }) => spec.template)
  for (const { spec } of clients)
    expect(spec).toMatchObject({
      securityContext: replica.spec.securityContext,
      containers: [{ securityContext: replica.spec.containers[0].securityContext }],
    })
  const [peers, web] = all('services')
  expect([peers.spec.selector, web.spec.selector]).toEqual([replica.metadata.labels, clients[0].metadata.labels])
  expect(clients[0].spec.containers[0].env).toContainEqual({ name: 'MOSAIK_CLIENT', value: 'true' })
})

it('Compose gives each role the network of the replicas', () => {
  const { shop, web, worker, 'send-mail': script } = parse(read('compose.yaml'), { merge: true }).services
  for (const { environment } of [shop, web, worker, script]) expect(environment.MOSAIK_BOOTSTRAP).toBe('shop:4001')
  expect([shop, web].map(({ environment }) => [environment.MOSAIK_REPLICAS, environment.MOSAIK_CLIENT])).toEqual([
    ['3', undefined],
    [undefined, 'true'],
  ])
})
