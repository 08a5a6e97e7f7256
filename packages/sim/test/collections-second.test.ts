import { campaign } from './campaign.ts'

campaign('collections', 76, 150)
