import { campaign, firstSeeds } from './campaign.ts'

firstSeeds('groups', 20, ['bursts', 'calls gathered', 'reads gathered'])
// A snapshot names the parent for entries that only the child has committed.
campaign('groups', 161, 161)
// A new leader and a snapshot overtake a member's first call.
campaign('groups', 345, 345)
// The run ends while a member saves the snapshot that follows a burst.
campaign('groups', 435, 435)
