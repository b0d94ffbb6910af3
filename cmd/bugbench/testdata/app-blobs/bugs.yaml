run: compose.yaml --on sim --set scale=10s,bug={bug}
bugs:
  - name: swept-before-publish@1s
    about: The sweeper deletes an unpublished blob after 1 s, but a slow upload can still publish the file.
    run: compose.yaml --on sim --set scale=1s,bug={bug}
  - name: swept-before-publish@10s
    about: The sweeper deletes an unpublished blob after 10 s, but a slow upload can still publish the file.
    plan: plans/swept-before-publish.yaml
  - name: swept-before-publish@60s
    about: The sweeper deletes an unpublished blob after 60 s, but a slow upload can still publish the file.
    run: compose.yaml --on sim --set scale=60s,bug={bug}
