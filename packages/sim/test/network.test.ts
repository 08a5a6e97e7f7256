import { campaign } from './campaign.ts'

campaign('network', 1, 30)
// A node whose clock was set back must still send its entry to a node that can admit it.
campaign('network', 450, 450)
