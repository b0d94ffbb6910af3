run: compose.yaml --on sim --set scale=10s,bug={bug}
bugs:
  - name: purged-too-early@1s
    about: Tombstones are purged after 1 s, so a peer that was away for longer brings revoked tokens back.
    run: compose.yaml --on sim --set scale=1s,bug={bug}
  - name: purged-too-early@10s
    about: Tombstones are purged after 10 s, so a peer that was away for longer brings revoked tokens back.
    plan: plans/purged-too-early.yaml
  - name: purged-too-early@60s
    about: Tombstones are purged after 60 s, so a peer that was away for longer brings revoked tokens back.
    run: compose.yaml --on sim --set scale=60s,bug={bug}
