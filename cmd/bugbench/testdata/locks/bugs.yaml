run: compose.yaml --on sim --time 20s --set bug={bug}
bugs:
  - name: holder-not-durable
    about: The server forgets the holder of the lock when it restarts.
    plan: plans/restarts.yaml
  - name: anyone-releases
    about: A release frees the lock even if another owner holds it.
  - name: token-not-durable
    about: Fencing tokens start at 1 again after a restart.
    plan: plans/restarts.yaml
  - name: fence-not-durable
    about: The resource forgets the highest token that it has accepted when it restarts.
    plan: plans/restarts.yaml
  - name: renewal-after-expiry
    about: A renewal revives a lease that has expired.
    run: compose.yaml ttl.yaml --on sim --time 20s --set bug={bug}
