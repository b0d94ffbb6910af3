bugs:
  - name: unfenced@1s
    about: An API server writes to the store without fencing, even after its lease of 1 s has expired.
    run: compose.yaml --on sim --set scale=1s,bug={bug}
  - name: unfenced@10s
    about: An API server writes to the store without fencing, even after its lease of 10 s has expired.
    run: compose.yaml --on sim --set scale=10s,bug={bug}
    plan: plans/unfenced.yaml
  - name: unfenced@60s
    about: An API server writes to the store without fencing, even after its lease of 60 s has expired.
    run: compose.yaml --on sim --set scale=60s,recover_within=150s,bug={bug}
