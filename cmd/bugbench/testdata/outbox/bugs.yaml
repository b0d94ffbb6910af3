run: compose.yaml --on sim --time 20s --set bug={bug}
bugs:
  - name: retry-with-new-key
    about: The producer gives each retry a new idempotency key.
    plan: plans/kill-before-reply.yaml
  - name: dedup-in-memory
    about: The consumer keeps the idempotency keys only in memory.
    plan: plans/kill-before-reply.yaml
  - name: marked-sent-before-delivery
    about: The producer marks a message as sent before the consumer has acknowledged it.
  - name: dedup-not-atomic
    about: The consumer commits a value and its idempotency key separately.
    plan: plans/kill-before-reply.yaml
  - name: idle-relay-exits
    about: The relay exits after 3 s without messages, and a new message does not restart it.
