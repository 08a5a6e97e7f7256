import { BullModule, InjectQueue, Processor, WorkerHost } from '@nestjs/bullmq'
import { CacheInterceptor, CacheModule } from '@nestjs/cache-manager'
import { Controller, Get, Inject, Logger, Module, Param, Post, UseInterceptors } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { type Job, Queue, setDefaultBackendFactory } from 'bullmq'
import { Keyv } from 'keyv'
import { createNetwork, defineMap, type MapWriter } from 'mosaik'
import { bullmqBackend } from 'mosaik/adapters/bullmq'
import { keyvStore } from 'mosaik/adapters/keyv'

const network = createNetwork('shop', { env: true, logger: new Logger('Mosaik') })
const db = network.then((node) => node.database('shop'))
setDefaultBackendFactory(bullmqBackend(db))

@Controller()
class VisitsController {
  constructor(@Inject('visits') private readonly visits: MapWriter<string, number>) {}

  @Get('visits')
  async count() {
    return { visits: (await this.visits.increment('home')).result }
  }

  @Get('report')
  @UseInterceptors(CacheInterceptor)
  report() {
    return { computedAt: Date.now() }
  }
}

@Controller()
class MailController {
  constructor(@InjectQueue('mail') private readonly mail: Queue) {}

  @Post('mail/:order')
  async send(@Param('order') order: string) {
    await this.mail.add('receipt', { order }, { jobId: `receipt-${order}`, removeOnComplete: 1_000 })
  }
}

@Processor('mail')
class MailProcessor extends WorkerHost {
  async process(job: Job<{ order: string }>) {
    console.log(`sent the receipt of order ${job.data.order}`)
  }
}

@Module({
  imports: [
    CacheModule.register({ stores: [new Keyv({ store: keyvStore(db) })], ttl: 600_000 }),
    BullModule.forRoot({ connection: {} }),
    BullModule.registerQueue({ name: 'mail' }),
  ],
  providers: [MailProcessor, { provide: 'visits', useFactory: async () => (await db).writer(defineMap('visits')) }],
  controllers: [VisitsController, MailController],
})
class AppModule {
  async onApplicationBootstrap() {
    await (await network).ready()
  }

  // Nest calls this after the last request has been answered.
  async onApplicationShutdown() {
    await (await network).close()
  }
}

void NestFactory.create(AppModule).then(async (app) => {
  await app.enableShutdownHooks().listen(process.env.PORT ?? 3000, process.env.HOST ?? '127.0.0.1')
  console.log(`listening on ${await app.getUrl()}`)
})
