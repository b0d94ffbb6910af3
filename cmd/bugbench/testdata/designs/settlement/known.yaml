- name: commit-waits-for-all-clouds
  about: A payment between shards commits only once all three clouds have it.
  plan: plans/known-cloud-down.yaml
  edits:
    - file: nodes/designs/settlement/drive.go
      old: "l.decideNow(env, d, &command{State: Posted})"
      new: |-
        if mistake("commit-waits-for-all-clouds") && len(l.layout.Clouds(l.group.Holders(d.p.at))) < 3 {
          d.done = nil // the next resend asks for the votes again
          return
        }
        l.decideNow(env, d, &command{State: Posted})
- name: changed-knob
  about: A replica applies commands with its own idempotency-window, so a restart with another value rewrites history.
  plan: plans/known-changed-knob.yaml
  flags: --time 10s --rate 60
  edits:
    - file: nodes/designs/settlement/machine.go
      old: "window := m.keyPeriod"
      new: |-
        window := m.keyPeriod
        if mistake("changed-knob") && window <= Retention {
          window = m.tuning.KeyWindow
        }
