import { campaign, firstSeeds } from './campaign.ts'

firstSeeds('collections', 20, ['bursts', 'calls gathered', 'reads gathered'])
// A member follows its lineage into a child while it is fetching that child's state.
campaign('collections', 966, 966)
