bugs:
  - name: runs-twice@1s
    about: A job that outlives its visibility timeout of 1 s is delivered again, and takes effect twice.
    run: compose.yaml --on sim --set scale=1s,bug={bug}
  - name: runs-twice@10s
    about: A job that outlives its visibility timeout of 10 s is delivered again, and takes effect twice.
    run: compose.yaml --on sim --set scale=10s,bug={bug}
    plan: plans/runs-twice.yaml
  - name: runs-twice@60s
    about: A job that outlives its visibility timeout of 60 s is delivered again, and takes effect twice.
    run: compose.yaml --on sim --set scale=60s,bug={bug}
