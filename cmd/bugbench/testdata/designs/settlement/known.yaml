- name: commit-waits-for-all-clouds
  about: A payment between shards commits only once all three clouds have it.
  plan: plans/known-cloud-down.yaml
  edits:
    - file: nodes/settlement/drive.go
      old: "l.decideNow(env, d, &command{State: Posted})"
      new: |-
        if mistake("commit-waits-for-all-clouds") && len(l.layout.Clouds(l.group.Holders(d.p.at))) < 3 {
          d.done = nil // the next resend asks for the votes again
          return
        }
        l.decideNow(env, d, &command{State: Posted})
