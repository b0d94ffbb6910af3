run: compose.yaml --on sim --time 20s --set bug={bug}
bugs:
  - name: ack-before-replication
    about: The primary acknowledges a write, and sends it to the backup in the background.
  - name: replication-error-ignored
    about: The primary acknowledges a write although the backup did not confirm it.
  - name: read-at-deposed-primary
    about: The primary serves a read without confirming its view with the backup.
  - name: promotion-without-state
    about: The view service promotes a backup that has not yet received the primary's state.
  - name: backup-accepts-old-view
    about: A server confirms the operations of the primary of an old view.
    plan: plans/cut-from-views.yaml
