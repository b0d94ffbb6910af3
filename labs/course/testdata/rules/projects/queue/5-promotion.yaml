rules:
  other-keyspace:
    about: After a promotion, reads of both keyspaces return epoch 2.
    edits: [{file: state.go, from: "g.epoch(cmd.Read.Shard)", to: "1 + len(g.promotions)"}]
  durable-promotion:
    about: After a restart, a node skips the promote commands that were submitted before it started.
    edits:
      - {file: state.go, from: "type Keyspace struct {", to: "type Keyspace struct {\nAt int64"}
      - {file: state.go, from: "case cmd.Promote != nil:", to: "case cmd.Promote != nil && cmd.Promote.At >= started:"}
      - {file: main.go, from: "func main", to: "var started = time.Now().UnixMilli()\nfunc main"}
      - {file: main.go, from: "return replica.Submit(Command{Promote", to: "r.At = time.Now().UnixMilli(); return replica.Submit(Command{Promote"}
  promotes-during-cut:
    about: A promotion needs a reply from the old home.
    edits:
      - file: main.go
        from: "return replica.Submit(Command{Promote"
        to: |-
          if _, err := Ask[Body](c, g.other(), Body{"type": "fetch"}, wait); err != nil { return nil, err }
          return replica.Submit(Command{Promote
  ends-of-both-shards:
    about: The reply to promote has only the first shard.
    edits:
      - file: state.go
        from: '"ends": g.promote(cmd.Promote.Home)'
        to: '"ends": Body{cmd.Promote.Home + "/0": g.promote(cmd.Promote.Home)[cmd.Promote.Home+"/0"]}'
  inherits-shown-records:
    about: A promotion discards the second half of the mirror.
    edits:
      - file: state.go
        from: "g.promotions[home][name] ="
        to: |-
          mirror := g.shards.Get(name)
          delete(g.shards, name)
          for _, r := range mirror.After(0, mirror.End()/2) { g.shards.Get(name).Add(r) }
          g.promotions[home][name] =
  no-later-records: {wrong: late-batch}
  inherited-positions:
    about: A promotion swaps the first two records of a shard.
    edits:
      - file: state.go
        from: "g.promotions[home][name] ="
        to: |-
          if r := g.shards.Get(name).records; len(r) > 1 { r[0], r[1] = r[1], r[0]; r[0].Seq, r[1].Seq = 1, 2 }
          g.promotions[home][name] =
  inherited-numbers:
    about: A mirror does not keep the maps that detect duplicates.
    edits: [{file: state.go, from: "mirror.Add(r)", to: "mirror.records = append(mirror.records, r)"}]
  repeated-promote:
    about: A repeated promote computes the ends again.
    edits: [{file: state.go, from: "if g.promotions[home] == nil {", to: "if true {"}]
  epoch-of-send:
    about: Every send returns epoch 1.
    edits: [{file: state.go, from: "= g.epoch(cmd.Send.Shard)", to: "= 1"}]
  epoch-of-retry:
    about: A retry of an inherited record returns epoch 1.
    edits:
      - file: state.go
        from: "= g.epoch(cmd.Send.Shard)"
        to: |-
          = g.epoch(cmd.Send.Shard)
          if reply["seq"].(int) <= g.promotions[homeOf(cmd.Send.Shard)][cmd.Send.Shard] { reply["epoch"] = 1 }
  forwards:
    about: A region forwards only the sends to its own keyspace.
    edits:
      - file: main.go
        from: "request := Decode"
        to: "if homeOf(r.Shard) != c.Group { return nil, &Error{Unavailable, \"\"} }\nrequest := Decode"
  passes-reply-on:
    about: The forwarding region sets the epoch of the reply to 0.
    edits:
      - file: main.go
        from: "return Ask[Body](c, g.other(), request, wait)"
        to: |-
          reply, err := Ask[Body](c, g.other(), request, wait)
          if reply["type"] == "send_ok" { reply["epoch"] = 0 }
          return reply, err
  epoch-of-read:
    about: Every read returns epoch 1.
    edits: [{file: state.go, from: "g.epoch(cmd.Read.Shard)", to: "1"}]
  records-of-epoch:
    about: In epoch 2, the old home answers a read at the start of its tail with that tail.
    edits:
      - file: state.go
        from: 'reply["epoch"] = g.epoch(cmd.Read.Shard)'
        to: |-
          reply["epoch"] = g.epoch(cmd.Read.Shard)
          records := reply["records"].([]Record)
          for _, t := range g.tail {
            for i, r := range records {
              if t.Shard == cmd.Read.Shard && len(t.Records) > 0 && r.Seq == t.Records[0].Seq { records[i] = t.Records[0] }
            }
          }
  retry-of-tail:
    about: The old home answers a retry of a record of the tail with the old position.
    edits:
      - file: state.go
        from: "\tcase cmd.Read != nil:"
        to: |-
          case cmd.Send != nil:
            for _, t := range g.tail {
              for _, r := range t.Records {
                if r.Producer == cmd.Send.Producer && r.Number == cmd.Send.Number {
                  return Body{"type": "send_ok", "seq": r.Seq, "epoch": 2}
                }
              }
            }
          case cmd.Read != nil:
  steps-down: {wrong: never-steps-down}
  atomic-step-down:
    about: The tail ends where the shard ended before the pull, although the old home kept appending.
    edits:
      - {file: state.go, from: "type Fetched struct {", to: "type Fetched struct {\nOwn map[string]int"}
      - {file: main.go, from: "var news bool", to: "got.Own = ends\nvar news bool"}
      - {file: state.go, from: "stepDown(ends map", to: "stepDown(own, ends map"}
      - {file: state.go, from: "g.stepDown(", to: "g.stepDown(f.Own, "}
      - {file: state.go, from: "old.After(ends[name], old.End())", to: "old.After(ends[name], max(0, own[name]-ends[name]))"}
  durable-step-down:
    about: After a restart, a node skips the commands that made it step down before it started.
    edits:
      - {file: state.go, from: "type Fetched struct {", to: "type Fetched struct {\nAt int64"}
      - {file: state.go, from: "if g.deposedBy(f) {", to: "if g.deposedBy(f) && f.At >= started {"}
      - {file: main.go, from: "func main", to: "var started = time.Now().UnixMilli()\nfunc main"}
      - {file: main.go, from: "var news bool", to: "got.At = time.Now().UnixMilli()\nvar news bool"}
  stops-appending:
    about: The old home keeps appending in epoch 2.
    edits: [{file: state.go, from: "g.serves(cmd.Send.Shard):", to: "(g.serves(cmd.Send.Shard) || homeOf(cmd.Send.Shard) == g.name):"}]
  removes-tail:
    about: The old home leaves the tail in the shard.
    edits: [{file: state.go, from: "old.After(0, ends[name])", to: "old.After(0, old.End())"}]
  keeps-tail: {wrong: drops-tail}
  mirrors-epoch-2:
    about: The old home copies no record of epoch 2.
    edits: [{file: state.go, from: "f.Promotions.epoch(homeOf(name)) != g.epoch(name)", to: "g.epoch(name) == 2"}]
  epoch-never-falls:
    about: A node answers report from its own state.
    edits:
      - file: main.go
        from: "return replica.Submit(Command{Report: &r}, wait)"
        to: "var reply Body; replica.View(func() { reply = g.apply(Command{Report: &r}) }); return reply, nil"
  no-forward-to-epoch-1:
    about: For 500 ms after a promotion, a node of the promoted region first offers a send to the old home.
    edits:
      - {file: state.go, from: "\t\"maps\"", to: "\t\"maps\"\n\"time\""}
      - {file: state.go, from: "type Region struct {", to: "type Region struct {\npromoted time.Time"}
      - {file: state.go, from: "if g.promotions[home] == nil {", to: "if g.promotions[home] == nil {\ng.promoted = time.Now()"}
      - file: main.go
        from: '"send", func(_ string, r Send) (Body, error) {'
        to: |-
          "send", func(_ string, r Send) (Body, error) {
          var recent bool
          replica.View(func() { recent = time.Since(g.promoted) < 500*time.Millisecond })
          if recent && homeOf(r.Shard) != c.Group {
            request := Decode[Body](r)
            request["type"] = "forward"
            if reply, err := Ask[Body](c, g.other(), request, 200*time.Millisecond); err == nil { return reply, nil }
          }
  report-of-other-keyspace:
    about: A report returns epoch 2 if the region knows of any promotion.
    edits: [{file: state.go, from: '"epoch": g.promotions.epoch(g.name)', to: '"epoch": 1 + len(g.promotions)'}]
  report-before:
    about: Every report returns epoch 2.
    edits: [{file: state.go, from: '"epoch": g.promotions.epoch(g.name)', to: '"epoch": 2'}]
  whole-tail:
    about: A report has at most five records of a shard.
    edits: [{file: state.go, from: "old.After(ends[name], old.End())", to: "old.After(ends[name], 5)"}]
  tail-positions:
    about: The positions of a tail start at 1.
    edits:
      - file: state.go
        from: "delete(g.shards, name)"
        to: "for i := range old.End() - ends[name] { g.tail[len(g.tail)-1].Records[i].Seq = i + 1 }\ndelete(g.shards, name)"
  tail-never-changes:
    about: A retry removes its record from the tail.
    edits:
      - file: state.go
        from: "\tcase cmd.Read != nil:"
        to: |-
          case cmd.Send != nil:
            var tail []Tail
            for _, t := range g.tail {
              kept := Tail{Shard: t.Shard}
              for _, r := range t.Records {
                if r.Producer != cmd.Send.Producer || r.Number != cmd.Send.Number { kept.Records = append(kept.Records, r) }
              }
              tail = append(tail, kept)
            }
            g.tail = tail
          case cmd.Read != nil:
  nothing-vanishes:
    about: The tail lacks the last record of epoch 1.
    edits: [{file: state.go, from: "old.After(ends[name], old.End())", to: "old.After(ends[name], max(0, old.End()-ends[name]-1))"}]
  definite-error:
    about: A forwarded send without a reply gets error 11.
    edits:
      - file: main.go
        from: "return Ask[Body](c, g.other(), request, wait)"
        to: |-
          reply, err := Ask[Body](c, g.other(), request, wait)
          if err != nil { return nil, &Error{Unavailable, ""} }
          return reply, nil
  local-in-new-region:
    about: In epoch 2, a send to the promoted region needs a reply from the old home.
    edits:
      - file: main.go
        from: '"send", func(_ string, r Send) (Body, error) {'
        to: |-
          "send", func(_ string, r Send) (Body, error) {
          if homeOf(r.Shard) != c.Group {
            if _, err := Ask[Body](c, g.other(), Body{"type": "fetch"}, wait); err != nil { return nil, err }
          }
  takes-over-in-time:
    about: A region takes over only 3.5 s after the first promote request.
    edits:
      - {file: main.go, from: "go pull(c, replica, g)", to: "go pull(c, replica, g)\ndue := make(chan struct{})\nvar once sync.Once"}
      - {file: main.go, from: 'import "time"', to: 'import ("sync"; "time")'}
      - file: main.go
        from: 'Handle(c, "promote", func(_ string, r Keyspace) (Body, error) {'
        to: |-
          Handle(c, "soon", func(string, Body) (Body, error) {
            once.Do(func() { time.AfterFunc(3500*time.Millisecond, func() { close(due) }) })
            return nil, nil
          })
          Handle(c, "promote", func(_ string, r Keyspace) (Body, error) {
          for _, member := range c.Groups[c.Group] { c.Send(member, Body{"type": "soon"}) }
          select { case <-due: case <-time.After(wait / 2): return nil, &Error{Timeout, "not yet"} };
  local-in-old-home:
    about: A home stops serving sends if the other region has not replied for 3 s, in case it was promoted.
    edits:
      - file: main.go
        from: "go pull(c, replica, g)"
        to: |-
          go pull(c, replica, g)
          heard := time.Now()
          go func() {
            for range time.Tick(time.Second) {
              if _, err := Ask[Body](c, g.other(), Body{"type": "fetch"}, wait); err == nil { replica.View(func() { heard = time.Now() }) }
            }
          }()
      - file: main.go
        from: '"send", func(_ string, r Send) (Body, error) {'
        to: |-
          "send", func(_ string, r Send) (Body, error) {
          var silent bool
          replica.View(func() { silent = time.Since(heard) > 3*time.Second })
          if silent && homeOf(r.Shard) == c.Group { return nil, &Error{Unavailable, ""} }
  available:
    about: A report, and a read of a region's own keyspace, need a reply from the other region.
    edits:
      - file: main.go
        from: "return replica.Submit(Command{Read"
        to: |-
          if homeOf(r.Shard) == c.Group {
            if _, err := Ask[Body](c, g.other(), Body{"type": "fetch"}, 150*time.Millisecond); err != nil { return nil, err }
          }
          return replica.Submit(Command{Read
      - file: main.go
        from: "return replica.Submit(Command{Report"
        to: |-
          if _, err := Ask[Body](c, g.other(), Body{"type": "fetch"}, 150*time.Millisecond); err != nil { return nil, err }
          return replica.Submit(Command{Report
  latency:
    about: A read waits for 70 ms.
    edits: [{file: main.go, from: "r Read) (Body, error) {", to: "r Read) (Body, error) { time.Sleep(70 * time.Millisecond);"}]
correct:
  slow-pull-and-barrier:
    about: A region pulls once per second, and a read waits for a barrier and then returns at most five records from a view.
    edits:
      - {file: main.go, from: "200 * time.Millisecond", to: "time.Second"}
      - file: main.go
        from: "return replica.Submit(Command{Read: &r}, wait)"
        to: |-
          reply, err := replica.Submit(Command{}, wait)
          r.Max = min(r.Max, 5)
          if err == nil { replica.View(func() { reply = g.apply(Command{Read: &r}) }) }
          return reply, err
