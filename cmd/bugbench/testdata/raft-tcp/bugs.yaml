run: compose.yaml --on sim --time 20s --set bug={bug}
bugs:
  - name: read-without-quorum
    about: A leader serves a read without confirming with a majority that it still leads.
  - name: read-before-first-commit
    about: A new leader serves a read before it has committed an entry of its own term.
  - name: lease-in-ticks
    about: A leader serves reads under a lease that it counts in ticks, which stop while the process is paused.
  - name: commits-old-terms
    about: A leader commits an entry of an earlier term by counting its replicas (Figure 8 of the paper).
