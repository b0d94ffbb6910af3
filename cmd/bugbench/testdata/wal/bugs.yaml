run: compose.yaml --on sim --time 20s --set bug={bug}
bugs:
  - name: no-fsync
    about: The server does not call fsync after it appends a record.
  - name: ack-before-fsync
    about: The server acknowledges a write while its fsync is still running.
  - name: torn-tail-not-truncated
    about: Recovery leaves a torn record in the log, which hides all later records from the next recovery.
  - name: snapshot-not-synced
    about: A snapshot is renamed without an fsync. ext4 hides this bug except for the first snapshot.
    run: compose.yaml --on sim --time 20s --disk-model strict --set bug={bug}
  - name: truncate-before-snapshot
    about: Compaction truncates the log before the snapshot is durable.
  - name: replay-overlaps-snapshot
    about: Recovery applies log records that the snapshot already contains.
