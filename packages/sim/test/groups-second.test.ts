import { campaign } from './campaign.ts'

campaign('groups', 76, 150)
