run: compose.yaml --on sim --set scale=10s,bug={bug}
bugs:
  - name: quorum-shrinks@1s
    about: An API server leaves a replica out of the quorum size after 1 s without a heartbeat.
    run: compose.yaml --on sim --set scale=1s,bug={bug}
  - name: quorum-shrinks@10s
    about: An API server leaves a replica out of the quorum size after 10 s without a heartbeat.
    plan: plans/quorum-shrinks.yaml
  - name: quorum-shrinks@60s
    about: An API server leaves a replica out of the quorum size after 60 s without a heartbeat.
    run: compose.yaml --on sim --set scale=60s,bug={bug}
