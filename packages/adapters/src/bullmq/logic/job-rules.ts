// The rules on one job. A call names the job by its id, and gets `RefusalCode.NoJob` if there is none.
export { addLogRow, rerun, setData, setDelay, setPriority, setProgress, trimLog } from './editing.ts'
export { removeDependency, removePendingChildren } from './removing.ts'
export { awaitChildren, delayActive, finish, handBack, retryActive } from './working.ts'
