import { expect, it } from 'vitest'

// Every export is a promise to users. An added or removed name changes a snapshot here, and needs a changeset.

const names = async (entryPoint: Promise<object>): Promise<string> =>
  Object.keys(await entryPoint)
    .toSorted()
    .join('\n')

it('@mosaik/core', async () => {
  expect(await names(import('@mosaik/core'))).toMatchInlineSnapshot(`
    "AbortTracker
    CHUNK_BYTES
    CloseReasons
    ID_BYTES
    MAX_ADDRESS_LENGTH
    MAX_GOSSIP_BYTES
    MAX_MESSAGE_BYTES
    MosaikError
    YoungMap
    abortable
    assert
    backoff
    builtInMetrics
    callSite
    canonical
    canonicalInto
    canonicalPooled
    cbor
    check
    closedError
    compareBytes
    componentLogger
    createAllowance
    createBroadcast
    createClosing
    createFifo
    createInboundGate
    createLink
    createMailbox
    createMetrics
    createNetworkSecrets
    createScope
    createSlabAllocator
    createTicket
    createTicketCache
    createWatch
    datumCodec
    deadline
    decodeCanonical
    deriveId
    dialAddresses
    editDistance
    explained
    generateSecretKey
    idFromBytes
    isAddress
    isBytes
    isPeerId
    isSecretMismatch
    isUniqueId
    joinAddress
    layered
    lazyWatch
    listenAddresses
    localPair
    located
    mapWatch
    metricsScope
    mustAwait
    networkProof
    noMetrics
    optionNames
    otherCopyError
    peerIdFromPublicKey
    peerIdOf
    publicKeyOf
    randomId
    readAddress
    readPeerId
    readTarget
    rememberWarnings
    secretKey
    secretOfTexts
    seedOf
    seededPrng
    shortId
    showAs
    signWith
    silentLogger
    singleLine
    sleep
    splitAddress
    toBytes
    toMs
    traced
    uniqueId
    validateDatum
    validateDecoded
    validateTickets
    verify
    waitNames
    warnUnknownOptions
    warnWhenLate
    webFaces
    withBuffers
    withoutCopies"
  `)
})

it('@mosaik/core/jwt', async () => {
  expect(await names(import('@mosaik/core/jwt'))).toMatchInlineSnapshot(`
    "JWT_CLASS
    generateJwtKey
    issueJwt
    jwtValidator
    publicJwtKey"
  `)
})

it('@mosaik/core/system', async () => {
  expect(await names(import('@mosaik/core/system'))).toMatchInlineSnapshot(`
    "isRepeatedSignal
    onStopSignal
    systemClock
    systemDisk
    systemEnvironment
    systemHostName
    systemHttp
    systemLogger
    systemPrng
    systemProcesses
    systemProgram
    systemVariable"
  `)
})

it('@mosaik/core/testing', async () => {
  expect(await names(import('@mosaik/core/testing'))).toMatchInlineSnapshot(`
    "endpointCases
    endpointSuite
    patternBytes
    record
    sendAll
    simDisk
    simWorld
    streamPair"
  `)
})

it('@mosaik/libp2p', async () => {
  expect(await names(import('@mosaik/libp2p'))).toMatchInlineSnapshot(`"createEndpoint"`)
})

it('@mosaik/discovery', async () => {
  expect(await names(import('@mosaik/discovery'))).toMatchInlineSnapshot(`
    "PeerContext
    conditionNames
    conditionWaitNames
    createDiscovery
    createPeerRoster
    describeProgress
    isMet
    resolveCondition
    resolveRules
    sameContent"
  `)
})

it('@mosaik/streams', async () => {
  expect(await names(import('@mosaik/streams'))).toMatchInlineSnapshot(`
    "StreamCloseReasons
    createStreams
    defineStream"
  `)
})

it('@mosaik/functions', async () => {
  expect(await names(import('@mosaik/functions'))).toMatchInlineSnapshot(`
    "FunctionCloseReasons
    createFunctions
    currentCall
    defineFunction
    defineStreamingFunction"
  `)
})

it('@mosaik/collections', async () => {
  expect(await names(import('@mosaik/collections'))).toMatchInlineSnapshot(`
    "createCollections
    defineCell
    defineLocks
    defineMap
    defineOnce
    definePriorityQueue
    defineRegister
    defineSet
    defineTopic
    defineVec
    defineWorkQueue"
  `)
})

it('@mosaik/node', async () => {
  expect(await names(import('@mosaik/node'))).toMatchInlineSnapshot(`
    "CloseReasons
    FunctionCloseReasons
    MosaikError
    builtInMetrics
    cbor
    createMetrics
    createNetwork
    createTicket
    currentCall
    defineCell
    defineFunction
    defineLocks
    defineMap
    defineOnce
    definePriorityQueue
    defineRegister
    defineSet
    defineStream
    defineStreamingFunction
    defineTopic
    defineVec
    defineWorkQueue
    deriveId
    fileLog
    generateSecretKey
    groupKey
    groupKeyFrom
    healthFetchHandler
    healthHandler
    inThreads
    inspect
    memoryLog
    networkOn
    peerIdOf
    randomGroupKey
    randomId
    readAddress
    secretKey
    toBytes
    uniqueId"
  `)
})

it('@mosaik/node/testing', async () => {
  expect(await names(import('@mosaik/node/testing'))).toMatchInlineSnapshot(`"simWorld"`)
})

it('@mosaik/tee', async () => {
  expect(await names(import('@mosaik/tee'))).toMatchInlineSnapshot(`
    "TEE_CLASS
    amdKds
    attest
    createCollateralStore
    createTeeTicket
    inspectEvidence
    intelPcs
    ownPolicy
    readTeeTicket
    replayEventLog
    reportDataOf
    teeValidator
    tsmProvider
    verifyCcaToken
    verifySnpReport
    verifyTdxQuote"
  `)
})

it('@mosaik/tee/testing', async () => {
  expect(await names(import('@mosaik/tee/testing'))).toMatchInlineSnapshot(`"createMockTee"`)
})

it('@mosaik/tee-image', async () => {
  expect(await names(import('@mosaik/tee-image'))).toMatchInlineSnapshot(`
    "buildImage
    measureBoot
    measureFirmware"
  `)
})

it('@mosaik/cli', async () => {
  expect(await names(import('@mosaik/cli'))).toMatchInlineSnapshot(`
    "Argument
    CommanderError
    InvalidArgumentError
    Option
    addresses
    connectionFlags
    createLog
    createOutput
    everyInterface
    hostAndPort
    list
    nearest
    networkOptionsOf
    parseProgram
    printable
    runProgram
    serveHealth
    wholeNumber"
  `)
})

it('@mosaik/inspect', async () => {
  expect(await names(import('@mosaik/inspect'))).toMatchInlineSnapshot(`
    "VISITOR_TAG
    createInspector
    inspect
    sumCalls
    withRates"
  `)
})

it('@mosaik/cli/files', async () => {
  expect(await names(import('@mosaik/cli/files'))).toMatchInlineSnapshot(`"readRecords"`)
})
