# Alert rules for Prometheus. List this file under `rule_files` in prometheus.yml.
#
# The name of a counter ends in `_total` in OpenMetrics and not in the Prometheus text format, so the rules accept both names.
# The windows are chosen so that a rolling release fires nothing, and assume a scrape interval of at most one minute.
groups:
  - name: mosaik
    rules:
      # One series for each id, with the label `name`. A name is kept for an hour, so an alert can outlast its group.
      - record: mosaik:network:name
        expr: topk by (network) (1, max by (network, name) (last_over_time(mosaik_network_info[1h])))
      - record: mosaik:stream:name
        expr: topk by (network, stream) (1, max by (network, stream, name) (last_over_time(mosaik_streams_info[1h])))
      # A client is not a member of the group, but it names its database even if no replica is scraped.
      - record: mosaik:group:name
        expr: |
          topk by (network, group) (1, max by (network, group, name, kind) (
            last_over_time(mosaik_groups_info[1h]) or last_over_time(mosaik_collections_info{kind="database"}[1h])
          ))
      # The collections of a database share a group. A series without `store` gets the name of its group.
      - record: mosaik:store:name
        expr: |
          topk by (network, group, store) (1, max by (network, group, store, name, kind) (last_over_time(mosaik_collections_info[1h])))
          or mosaik:group:name

      # Events that matter even if they happen once. Their counters do not exist before the first event, and increase() cannot see
      # the step from nothing to 1. So these series are 0 while the group exists and the counter does not.
      - record: mosaik:group:events
        expr: mosaik_groups_raft_lineages_recovered_total or mosaik_groups_raft_lineages_recovered or 0 * mosaik_groups_raft_term
        labels: { event: recovered }
      - record: mosaik:group:events
        expr: mosaik_groups_raft_superseded_total or mosaik_groups_raft_superseded or 0 * mosaik_groups_raft_term
        labels: { event: superseded }
      - record: mosaik:group:events
        expr: mosaik_groups_raft_diverged_total or mosaik_groups_raft_diverged or 0 * mosaik_groups_raft_term
        labels: { event: diverged }
      - record: mosaik:group:events
        expr: mosaik_collections_displaced_total or mosaik_collections_displaced
        labels: { event: displaced }
      - record: mosaik:group:events
        expr: mosaik_collections_jobs_failures_total or mosaik_collections_jobs_failures
        labels: { event: job_failed }
      - record: mosaik:group:events
        expr: mosaik_collections_leases_lost_total or mosaik_collections_leases_lost
        labels: { event: lease_lost }
      - record: mosaik:group:events
        expr: mosaik_collections_topic_skipped_total or mosaik_collections_topic_skipped
        labels: { event: entry_skipped }
      # Events of the last 15 minutes, with names. The second term covers an event before the first scrape of a process.
      - record: mosaik:group:recent_events
        expr: |
          (
            increase(mosaik:group:events[15m]) > 0
            or (mosaik:group:events > 0 unless last_over_time(mosaik:group:events[1h] offset 15m))
          ) * on (network, group, store) group_left (name, kind) mosaik:store:name

      # A store that fails again soon after each reopening counts as failed throughout.
      - alert: MosaikGroupFailed
        expr: max_over_time(mosaik_groups_failed[90s]) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.name }} has failed on {{ $labels.instance }}, so calls fail there.'
          description: The log of the node and /readyz show the error. If the disk is full, free up space, and the group continues by itself.

      # A client only repeats what its replica says.
      - alert: MosaikGroupFull
        expr: mosaik_groups_state{role="member",state="full"} > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.name }} refuses writes that add data on {{ $labels.instance }}.'
          description: A replica's memory or volume is full, and mosaik doctor says which. Remove data, or raise memoryLimit or enlarge the volume on every replica.

      - alert: MosaikSnapshotsSkipped
        expr: (mosaik_groups_snapshots_skipping > 0) * on (network, group) group_left (name) mosaik:group:name
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.name }} skips its snapshots on {{ $labels.instance }}, so its log grows until commands fail.'
          description: The log of the node names the value at fault. Release a corrected state machine.

      - alert: MosaikDiskFilling
        expr: min without (group) (mosaik_groups_disk_free_bytes / mosaik_groups_disk_size_bytes) < 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A disk of {{ $labels.instance }} has {{ $value | humanizePercentage }} of its space left.
          description: Enlarge the volume or remove data. All replicas store the same writes, so check their disks too.

      - alert: MosaikDiskShort
        expr: |
          max without (group) (mosaik_groups_disk_shortage) > 0
          or max without (group) (mosaik_groups_state_bytes - mosaik_groups_transfer_received_bytes > mosaik_groups_disk_free_bytes)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A disk of {{ $labels.instance }} is running out of free space for the next snapshots, or for the transfer of a state on disk.
          description: Writes that add data, or the return of an outdated member, will fail or already do. Remove data, or enlarge the volume of every replica.

      - alert: MosaikMemoryFilling
        expr: (mosaik_collections_memory_used_ratio > 0.8) * on (network) group_left (name) mosaik:network:name
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The collections of {{ $labels.instance }} in the network {{ $labels.name }} are near their memory limit.
          description: At the limit, writes that add data fail on all replicas, or a client drops a copy. Remove data, or raise the memory and memoryLimit.

      - alert: MosaikNodeNotReady
        expr: (mosaik_network_ready == 0) * on (network) group_left (name) mosaik:network:name
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} in the network {{ $labels.name }} is not ready.'
          description: Read the causes at /readyz, or run `mosaik doctor`.

      - alert: MosaikGroupOffline
        expr: (mosaik_groups_raft_online == 0) * on (network, group) group_left (name, kind) mosaik:group:name
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.name }} has no leader on {{ $labels.instance }}, so writes fail there.'
          description: Run `mosaik doctor`. Start or reconnect the missing members; the log of the node names them.

      # The label `replica` changes while a client tries one after another, which must not restart the wait.
      - alert: MosaikClientOffline
        expr: (max without (replica) (mosaik_groups_client_online) == 0) * on (network, group) group_left (name, kind) mosaik:group:name
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.name }} is offline on the client {{ $labels.instance }}, so calls fail there.'
          description: Read the cause at the client's /readyz. Check that a majority of the replicas runs, and that the client reaches them.

      # An election fails calls for a few seconds. This rule also sees outages that are each too short for the two above.
      - alert: MosaikCallsFailing
        expr: |
          sum without (call, code) (
            increase(mosaik_groups_calls_failed_total{code=~"ERR_OFFLINE|ERR_UNKNOWN"}[5m]) > 0
            or increase(mosaik_groups_calls_failed{code=~"ERR_OFFLINE|ERR_UNKNOWN"}[5m]) > 0
          ) * on (network, group) group_left (name, kind) mosaik:group:name
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Calls to {{ $labels.name }} keep failing on {{ $labels.instance }} with ERR_OFFLINE or ERR_UNKNOWN.
          description: Run `mosaik doctor`. Look for packet loss, a slow disk or a blocked event loop on the replicas, or raise the `timeout` of the calls.

      - alert: MosaikMajorityLost
        expr: mosaik:group:recent_events{event="recovered"}
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.name }} continued without a majority on {{ $labels.instance }}. Writes that only the lost members had are missing.'
          description: Collections merge those writes when the lost members return. With SQLite, move their data directories away first. Set `replicas` to prevent this.

      # A side that waits beside a serving one turns the next restart of all members into an outage.
      - alert: MosaikGroupInConflict
        expr: (mosaik_groups_raft_conflicts > 0) * on (network, group) group_left (name) mosaik:group:name
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.name }} on {{ $labels.instance }} is in conflict with members that have other data.'
          description: Run `mosaik doctor` to see the sides. Stop one, move its data directories away, and start it with MOSAIK_EXISTING=true.

      - alert: MosaikStatesDiffer
        expr: (mosaik_groups_state_disputed > 0) * on (network, group) group_left (name) mosaik:group:name
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The voters of {{ $labels.name }} have different states, and no majority agrees on one.
          description: Roll back a release that has changed apply() without new rules, and start all missing members.

      - alert: MosaikMemberDiverged
        expr: mosaik:group:recent_events{event="diverged"}
        labels: { severity: critical }
        annotations:
          summary: The log or state of {{ $labels.name }} on {{ $labels.instance }} differed from the majority's.
          description: The member rejoins by itself. Check that the state machine is deterministic, then check the memory and disk of the host.

      - alert: MosaikValuesDisplaced
        expr: mosaik:group:recent_events{event="displaced"}
        labels: { severity: critical }
        annotations:
          summary: A merge displaced values of {{ $labels.name }} on {{ $labels.instance }}.
          description: Run `mosaik ls collections` to see the values, and write again those that you need. Set `replicas` to prevent this.

      - alert: MosaikCommandsSuperseded
        expr: mosaik:group:recent_events{event="superseded"}
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.name }} had forked, and the lineage of {{ $labels.instance }} was merged into another.'
          description: Collections and groups with `resubmit` keep their writes. In other groups, handle the `superseded` event. Set `replicas` to prevent forks.

      - alert: MosaikMembersApart
        expr: (mosaik_groups_raft_apart > 0) * on (network, group) group_left (name, kind) mosaik:group:name
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The leader of {{ $labels.name }} cannot reach {{ $value }} running members, which may form a lineage of their own.
          description: The log of {{ $labels.instance }} names them. Check the firewalls between them and the leader, and their tickets.

      - alert: MosaikMemberLagging
        expr: (mosaik_groups_raft_lag > 1000) * on (network, group) group_left (name, kind) mosaik:group:name
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: A member of {{ $labels.name }} is {{ $value }} entries behind the leader.
          description: Run `mosaik doctor` to find the member, and check its disk, CPU and network.

      - alert: MosaikLeaderUnstable
        expr: |
          (
            increase(mosaik_groups_raft_leader_changes_total[10m]) > 5 or increase(mosaik_groups_raft_leader_changes[10m]) > 5
          ) * on (network, group) group_left (name, kind) mosaik:group:name
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The leader of {{ $labels.name }} keeps changing, as seen by {{ $labels.instance }}.
          description: Look for a blocked event loop, a slow disk or packet loss on the members, or raise `electionTimeout`.

      - alert: MosaikCommitsSlow
        expr: |
          (
            histogram_quantile(0.99, rate(mosaik_groups_raft_commit_seconds_bucket[5m])) > 0.5
          ) * on (network, group) group_left (name, kind) mosaik:group:name
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: More than 1 % of the commits of {{ $labels.name }} take longer than 0.5 s.
          description: Check the disks and event loops of the voters, beginning with the leader, {{ $labels.instance }}.

      - alert: MosaikSchemaMismatch
        expr: |
          (
            increase(mosaik_collections_misfits_total[10m]) > 0 or increase(mosaik_collections_misfits[10m]) > 0
          ) * on (network, group, store) group_left (name, kind) mosaik:store:name
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} keeps receiving values of {{ $labels.name }} that do not match its schema.'
          description: Complete or roll back the release, so that all nodes have the same definition. The log of the node shows the reason.

      # Every replica reports the same jobs and cursors, so the next three rules fire once for each deployment. Staging and production
      # have the same ids, and differ only in the labels of their targets. Whether a queue is paused is decided for each replica.
      - alert: MosaikJobsFailed
        expr: |
          (
            max by (cluster, env, namespace, job, network, group, store) (mosaik_collections_jobs{state="failed"}) > 0
            or max by (cluster, env, namespace, job, network, group, store) (mosaik:group:recent_events{event="job_failed"})
          ) * on (network, group, store) group_left (name, kind) mosaik:store:name
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Jobs of {{ $labels.name }} have failed for good.
          description: Run `mosaik jobs NAME ls failed` to see the errors. Correct the cause, then use `retry-all` or `remove-all failed`.

      - alert: MosaikJobsWaiting
        expr: |
          (
            max by (cluster, env, namespace, job, network, group, store) (
              mosaik_collections_jobs_oldest_waiting_seconds unless mosaik_collections_jobs_paused == 1
            ) > 900
          ) * on (network, group, store) group_left (name, kind) mosaik:store:name
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A job of {{ $labels.name }} has waited for {{ $value | humanizeDuration }}.
          description: Start more workers, and check that their schema accepts the job. `mosaik jobs NAME status` shows the queue's limits.

      - alert: MosaikCursorLagging
        expr: |
          (
            max by (cluster, env, namespace, job, network, group, store, cursor) (mosaik_collections_topic_lag) > 1000
          ) * on (network, group, store) group_left (name, kind) mosaik:store:name
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The cursor {{ $labels.cursor }} of {{ $labels.name }} is {{ $value }} entries behind, and retention does not wait for it.
          description: Run `mosaik topic NAME cursors` to find its consumer, and read that node's log. Delete the cursor if it is unused.

      - alert: MosaikEntriesSkipped
        expr: mosaik:group:recent_events{event="entry_skipped"}
        labels: { severity: warning }
        annotations:
          summary: A consumer of {{ $labels.name }} on {{ $labels.instance }} has skipped entries after their last attempt.
          description: The log of the node shows their positions and errors. Correct the cause, then seek back or append them again.

      - alert: MosaikLeaseLost
        expr: mosaik:group:recent_events{event="lease_lost"}
        labels: { severity: warning }
        annotations:
          summary: A lease of {{ $labels.name }} was lost on {{ $labels.instance }}, so its locks, jobs or cursors passed to other nodes.
          description: Look for a blocked event loop or a network outage on the node. Move blocking work into threads, or raise `leaseTimeout`.

      # Every node with the outbox reports the same rows, so these two rules also fire once for each deployment.
      - alert: MosaikOutboxWaiting
        expr: |
          max by (cluster, env, namespace, job, network, name) (label_replace(mosaik_outbox_wait_seconds, "name", "$1", "queue", "(.*)")) > 60
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A job of {{ $labels.name }} has waited in its outbox for {{ $value | humanizeDuration }}.
          description: Check whether the queue is at its capacity, and whether its database has a leader. The log of the node shows the cause.

      - alert: MosaikOutboxRejected
        expr: |
          max by (cluster, env, namespace, job, network, name) (label_replace(mosaik_outbox_rejected, "name", "$1", "queue", "(.*)")) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The outbox of {{ $labels.name }} has rows that are not valid for the queue.
          description: Read the column `error` of the outbox's table, then correct or delete those rows.

      # One replica at a time confirms the copy of `mosaik backup --follow`, so this fires once for all replicas of a deployment.
      - record: mosaik:group:history_reads
        expr: mosaik_groups_history_reads_total or mosaik_groups_history_reads
      - alert: MosaikBackupStopped
        expr: |
          (
            group by (cluster, env, namespace, job, network, group) (last_over_time(mosaik:group:history_reads[7d]))
            unless on (cluster, env, namespace, network, group) increase(mosaik:group:history_reads[3m]) > 0
          ) * on (network, group) group_left (name) mosaik:group:name
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.name }} is no longer saved by mosaik backup --follow.'
          description: Check that the archiver runs and has free space. Its log says why it cannot save a group. If you have stopped it for good, silence this alert.

      - alert: MosaikStreamDropsItems
        expr: |
          (
            increase(mosaik_streams_producer_items_dropped_total[5m]) > 0 or increase(mosaik_streams_producer_items_dropped[5m]) > 0
          ) * on (network, stream) group_left (name) mosaik:stream:name
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The producer of {{ $labels.name }} on {{ $labels.instance }} keeps dropping items for a slow or disconnected consumer.
          description: Run `mosaik top` to find the consumer. Make it faster, or raise `bufferSize` if the items come in bursts.

      - alert: MosaikStreamSkipsItems
        expr: |
          (
            increase(mosaik_streams_consumer_items_invalid_total[5m]) > 0 or increase(mosaik_streams_consumer_items_invalid[5m]) > 0
          ) * on (network, stream) group_left (name) mosaik:stream:name
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The consumer of {{ $labels.name }} on {{ $labels.instance }} keeps skipping items that do not match its schema.
          description: Complete or roll back the release, so that producers and consumers have the same definition. The log of the node shows the reason.

      - alert: MosaikConnectionsRefused
        expr: |
          (
            increase(mosaik_network_connections_refused_total{reason=~"network|version|secret|twin"}[10m]) > 0
            or increase(mosaik_network_connections_refused{reason=~"network|version|secret|twin"}[10m]) > 0
          ) * on (network) group_left (name) mosaik:network:name
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} keeps refusing connections to the network {{ $labels.name }} (reason: {{ $labels.reason }}).'
          description: Find the node that has another network name, version or secret, or a copy of another node's key, and correct it.

      - alert: MosaikConnectionsStall
        expr: |
          (
            increase(mosaik_network_connections_suspect_total[10m]) > 0 or increase(mosaik_network_connections_suspect[10m]) > 0
          ) * on (network) group_left (name) mosaik:network:name
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Connections of {{ $labels.instance }} in the network {{ $labels.name }} are often silent for 7.5 s.
          description: Look for packet loss, and for peers whose process is paused or whose event loop is blocked.

      - alert: MosaikClockSkew
        expr: |
          (
            increase(mosaik_discovery_clock_skewed_total[15m]) > 0 or increase(mosaik_discovery_clock_skewed[15m]) > 0
          ) * on (network) group_left (name) mosaik:network:name
        for: 20m
        labels: { severity: warning }
        annotations:
          summary: The clocks of {{ $labels.instance }} and a peer in the network {{ $labels.name }} differ too much.
          description: The log of the node names the peer. Check the time synchronization of both hosts.

      # A node renews while two thirds of the lifetime remain, so this rule needs no waiting time.
      - alert: MosaikTicketExpiring
        expr: |
          (
            mosaik_discovery_ticket_remaining_seconds < clamp_max(mosaik_discovery_ticket_lifetime_seconds / 4, 7 * 86400)
          ) * on (network) group_left (name) mosaik:network:name
        labels: { severity: critical }
        annotations:
          summary: A ticket of {{ $labels.instance }} in the network {{ $labels.name }} is about to expire, or has expired.
          description: Peers refuse a node without a valid ticket. Check the issuer; the log of the node says why a renewal fails.

      - alert: MosaikMetricsOverflowed
        expr: mosaik_metrics_overflowed_total > 0 or mosaik_metrics_overflowed > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has more series than its registry holds, so other alerts can miss problems.'
          description: Raise `maxSeries` in `createMetrics`.
