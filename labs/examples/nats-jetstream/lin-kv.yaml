# lab run compose.yaml lin-kv.yaml --on sim
x-lab:
  workload: lin-kv
  consistency: linearizable
  client: ./2.15.3/client lin-kv
  set:
    mismatch: failed # unknown: a rejected update may still take effect, as in reports/rejected-update-applied.md
