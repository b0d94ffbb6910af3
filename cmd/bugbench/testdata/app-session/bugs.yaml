bugs:
  - name: stale-leader@1s
    about: The leader continues after its session of 1 s has ended, until the coordinator reports the end.
    run: compose.yaml --on sim --set scale=1s,bug={bug}
  - name: stale-leader@10s
    about: The leader continues after its session of 10 s has ended, until the coordinator reports the end.
    run: compose.yaml --on sim --set scale=10s,bug={bug}
    plan: plans/stale-leader.yaml
  - name: stale-leader@60s
    about: The leader continues after its session of 60 s has ended, until the coordinator reports the end.
    run: compose.yaml --on sim --set scale=60s,recover_within=150s,bug={bug}
