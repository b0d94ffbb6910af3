run: compose.yaml --on sim --time 20s --set bug={bug}
bugs:
  - name: vote-not-durable
    about: A participant votes yes without an fsync of its vote.
  - name: decision-sent-before-logged
    about: The coordinator sends a commit decision to the participants before it logs the decision.
    plan: plans/power-loss-at-decision.yaml
  - name: abort-after-yes-vote
    about: A participant that voted yes aborts if it cannot learn the decision.
  - name: locks-not-restored
    about: A participant recovers its prepared transactions without their locks.
    plan: plans/participant-restarts.yaml
  - name: abort-presumed-while-undecided
    about: The coordinator answers an inquiry with abort while it can still commit.
    plan: plans/slow-decision.yaml
  - name: check-then-lock
    about: A participant releases its mutex between checking and taking the locks of a transaction.
