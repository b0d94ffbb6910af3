run: compose.yaml --on sim --time 20s --set bug={bug}
bugs:
  - name: no-write-back
    about: A read returns the newest value without first storing it at a majority.
  - name: quorums-do-not-intersect
    about: A read waits for one replica of three, and a write for two.
  - name: no-tie-break
    about: Timestamps have no writer id, so two concurrent writes can have the same timestamp.
  - name: ack-before-fsync
    about: A replica acknowledges a value while its fsync is still running.
  - name: duplicate-replies-counted
    about: The replies to a request and to its retry count as two replicas. With three replicas, this does no harm.
    run: five.yaml --on sim --time 20s --set bug={bug}
    plan: plans/slow-minority.yaml
  - name: wall-clock-timestamps
    about: A write takes its timestamp from the wall clock, so a write at a server whose clock is behind is lost.
    run: compose.yaml clock.yaml --on sim --time 20s --set bug={bug}
