bugs:
  - name: no-key@1s
    about: The order service repeats a charge after a timeout of 1 s, without an idempotency key.
    run: compose.yaml --on sim --set scale=1s,bug={bug}
  - name: no-key@10s
    about: The order service repeats a charge after a timeout of 10 s, without an idempotency key.
    run: compose.yaml --on sim --set scale=10s,bug={bug}
    plan: plans/no-key.yaml
  - name: no-key@60s
    about: The order service repeats a charge after a timeout of 60 s, without an idempotency key.
    run: compose.yaml --on sim --set scale=60s,bug={bug}
