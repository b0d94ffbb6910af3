run: compose.yaml --on sim --set scale=10s,bug={bug}
bugs:
  - name: forgets-leases@1s
    about: The origin forgets its read leases of 1 s when it restarts, and accepts writes at once.
    run: compose.yaml --on sim --set scale=1s,bug={bug}
  - name: forgets-leases@10s
    about: The origin forgets its read leases of 10 s when it restarts, and accepts writes at once.
    plan: plans/forgets-leases.yaml
  - name: forgets-leases@60s
    about: The origin forgets its read leases of 60 s when it restarts, and accepts writes at once.
    run: compose.yaml --on sim --set scale=60s,bug={bug}
