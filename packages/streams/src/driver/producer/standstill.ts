/** The time in which a consumer has had a full queue, and has taken no item. */
export interface Standstill {
  /** Monotonic time at which a send first found the queue full. */
  readonly since: number
  /** Monotonic time from which another consumer has been waiting for items without a break. */
  starvesSince: number | undefined
  hasWarned: boolean
  /** Whether sends wait no longer. That also holds for the consumer's next subscription, until it reads. */
  isSpent: boolean
}
