import { campaign } from './campaign.ts'

campaign('collections', 1, 130, ['bursts', 'calls gathered', 'reads gathered'])
// A member follows its lineage into a child while it is fetching that child's state.
campaign('collections', 966, 966)
