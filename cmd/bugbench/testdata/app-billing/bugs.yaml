run: compose.yaml --on sim --set scale=10s,bug={bug}
bugs:
  - name: forgets-order-id@1s
    about: Billing forgets an order id after 1 s, but a shop retries for longer.
    run: compose.yaml --on sim --set scale=1s,bug={bug}
  - name: forgets-order-id@10s
    about: Billing forgets an order id after 10 s, but a shop retries for longer.
    plan: plans/forgets-order-id.yaml
  - name: forgets-order-id@60s
    about: Billing forgets an order id after 60 s, but a shop retries for longer.
    run: compose.yaml --on sim --set scale=60s,bug={bug}
