import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { parse, parseAllDocuments } from 'yaml'

const read = (name: string): string => readFileSync(new URL(`service/${name}`, import.meta.url), 'utf8')
const all = (name: string) => parseAllDocuments(read(`${name}.yaml`)).map((document) => document.toJS())
const SQL = '../tutorials/sqlite'
const [runAsUser, runAsGroup] = /^USER (\d+):(\d+)$/m.exec(read('Dockerfile'))!.slice(1).map(Number)

it.each([
  ['kubernetes/deployment', ['pod-template-hash'], {}, '512Mi'],
  ['kubernetes/statefulset', undefined, { fsGroup: runAsGroup }, '512Mi'],
  [`${SQL}/kubernetes/statefulset`, undefined, { fsGroup: runAsGroup }, '1Gi'],
])('the pods of %s.yaml spread, have their memory set, and meet Pod Security restricted', (name, matchLabelKeys, volume, memory) => {
  const { metadata, spec } = parse(read(`${name}.yaml`)).spec.template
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
      resources: { requests: { memory }, limits: { memory } },
      env: expect.arrayContaining([
        { name: 'MOSAIK_ZONE', valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } } },
      ]),
    },
  ])
})

it('the clients meet Pod Security restricted, and only the web pods get requests', () => {
  const [replica, ...clients] = ['deployment', 'clients', 'job']
    .flatMap((name) => all(`kubernetes/${name}`))
    .map(({ spec }) => spec.template)
  for (const { spec } of clients)
    expect(spec).toMatchObject({
      securityContext: replica.spec.securityContext,
      containers: [{ securityContext: replica.spec.containers[0].securityContext }],
    })
  const [peers, web] = all('kubernetes/services')
  expect([peers.spec.selector, web.spec.selector]).toEqual([replica.metadata.labels, clients[0].metadata.labels])
  expect(clients[0].spec.containers[0].env).toContainEqual({ name: 'MOSAIK_CLIENT', value: 'true' })
})

it('the manifests for SQLite fit their image and each other', () => {
  const [[replicas], [peers, web], [claim, cron], [restore]] = ['statefulset', 'services', 'backup', 'restore'].map((name) =>
    all(`${SQL}/kubernetes/${name}`),
  )
  const { metadata, spec } = replicas.spec.template
  const [replica] = spec.containers
  const backup = cron.spec.jobTemplate.spec.template
  expect(read(`${SQL}/Dockerfile`)).toContain(`USER ${runAsUser}:${runAsGroup}`)
  expect(replicas.spec).toMatchObject({ serviceName: peers.metadata.name, podManagementPolicy: 'Parallel' })
  expect([peers.spec.selector, web.spec.selector]).toEqual([metadata.labels, metadata.labels])
  expect(replica.ports.map(({ name }) => name)).toContain(web.spec.ports[0].targetPort)
  expect(replica.env).toContainEqual({ name: 'HEALTH_PORT', value: `${replica.ports.find(({ name }) => name === 'health').containerPort}` })
  const [{ env: withFullKey }] = restore.spec.template.spec.containers
  expect(replica.env).toEqual(expect.arrayContaining(withFullKey))
  expect(backup.spec.containers[0].env).toEqual(JSON.parse(JSON.stringify(withFullKey).replace('sql-key', 'sql-read-key')))
  for (const { spec: pod } of [backup, restore.spec.template]) {
    expect(pod).toMatchObject({
      securityContext: spec.securityContext,
      containers: [{ image: replica.image, securityContext: replica.securityContext }],
    })
    expect(pod.volumes[0]).toMatchObject({ name: 'backups', persistentVolumeClaim: { claimName: claim.metadata.name } })
    expect(pod.containers[0].volumeMounts[0]).toMatchObject({ name: 'backups', mountPath: pod.containers[0].workingDir })
  }
})

it('the archiver runs alone with the read key, and writes its files where the restore reads them', () => {
  const [[replicas], [archive, archiver], [backups], [restore]] = ['statefulset', 'archiver', 'backup', 'restore'].map((name) =>
    all(`${SQL}/kubernetes/${name}`),
  )
  const { securityContext, containers } = replicas.spec.template.spec
  const { metadata, spec: pod } = archiver.spec.template
  const [container] = pod.containers
  const claimAt = (path) => {
    const { name } = container.volumeMounts.find(({ mountPath }) => mountPath === path)
    return pod.volumes.find((volume) => volume.name === name).persistentVolumeClaim.claimName
  }
  expect(archiver.spec).toMatchObject({ replicas: 1, strategy: { type: 'Recreate' }, selector: { matchLabels: metadata.labels } })
  expect(pod).toMatchObject({
    securityContext,
    containers: [{ image: containers[0].image, securityContext: containers[0].securityContext }],
  })
  expect(container.env.flatMap(({ valueFrom }) => valueFrom?.secretKeyRef.key ?? [])).toEqual(['network-secret', 'sql-read-key'])
  expect(claimAt(container.command[2])).toBe(archive.metadata.name)
  expect(claimAt(container.workingDir)).toBe(backups.metadata.name)
  expect(restore.spec.template.spec.volumes[0].persistentVolumeClaim.claimName).toBe(backups.metadata.name)
})

it('Compose gives each role the network of the replicas', () => {
  const { shop, web, worker, 'send-mail': script } = parse(read('compose.yaml'), { merge: true }).services
  for (const { environment } of [shop, web, worker, script]) expect(environment.MOSAIK_BOOTSTRAP).toBe('shop:4001')
  expect(shop.environment.MOSAIK_IN_MEMORY).toBe('true')
  expect([shop, web].map(({ environment }) => [environment.MOSAIK_REPLICAS, environment.MOSAIK_CLIENT])).toEqual([
    ['3', undefined],
    [undefined, 'true'],
  ])
})
