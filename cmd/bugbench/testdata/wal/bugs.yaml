run: compose.yaml --on sim --time 20s --set bug={bug}
bugs:
  - name: no-fsync
    about: The server does not call fsync after it appends a record.
  - name: ack-before-fsync
    about: The server acknowledges a write while its fsync is still running.
    plan: plans/power-loss-with-slow-disk.yaml
  - name: torn-tail-not-truncated
    about: Recovery leaves a torn record in the log, which hides all later records from the next recovery.
    plan: plans/power-loss-at-append.yaml
  - name: snapshot-not-synced
    about: A snapshot is renamed without an fsync. ext4 hides this bug except for the first snapshot.
    plan: plans/power-loss.yaml
    run: compose.yaml --on sim --time 20s --disk-model strict --set bug={bug}
  - name: truncate-before-snapshot
    about: Compaction truncates the log before the snapshot is durable.
    plan: plans/kill-before-rename.yaml
  - name: replay-overlaps-snapshot
    about: Recovery applies log records that the snapshot already contains.
    plan: plans/kill-after-rename.yaml
  - name: append-not-atomic
    about: The server releases its mutex between reading the list and appending to it.
