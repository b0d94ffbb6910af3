bugs:
  - name: late-fill@1s
    about: The cache accepts a value that was read before an invalidation, and serves it for up to 1 s.
    run: compose.yaml --on sim --set scale=1s,bug={bug}
  - name: late-fill@10s
    about: The cache accepts a value that was read before an invalidation, and serves it for up to 10 s.
    run: compose.yaml --on sim --set scale=10s,bug={bug}
    plan: plans/late-fill.yaml
  - name: late-fill@60s
    about: The cache accepts a value that was read before an invalidation, and serves it for up to 60 s.
    run: compose.yaml --on sim --set scale=60s,bug={bug}
