import { campaign, firstSeeds } from './campaign.ts'

firstSeeds('network', 10)
// A node whose clock was set back must still send its entry to a node that can admit it.
campaign('network', 450, 450)
