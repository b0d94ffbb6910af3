rules:
  only-the-home-appends:
    about: A region appends a send to its mirror instead of forwarding it.
    edits: [{file: main.go, from: "if !g.serves(r.Shard) {", to: "if false {"}]
  acknowledges-alone:
    about: The home exchanges a message with the other region before it stores a record.
    edits:
      - file: main.go
        from: "return replica.Submit(Command{Send: &r}, wait)"
        to: |-
          if _, err := Ask[Body](c, g.other(), Body{"type": "fetch"}, wait); err != nil { return nil, err }
          return replica.Submit(Command{Send: &r}, wait)
  forwards:
    about: A send in the other region gets error 11.
    edits: [{file: main.go, from: "return Ask[Body](c, g.other(), request, wait)", to: 'return nil, &Error{Unavailable, ""}'}]
  reads-stay-local: {wrong: no-mirror}
  home-reads:
    about: A node of the home answers reads from its own state.
    edits:
      - file: main.go
        from: "r Read) (Body, error) {"
        to: |-
          r Read) (reply Body, _ error) {
          if g.serves(r.Shard) { replica.View(func() { reply = g.apply(Command{Read: &r}) }); return reply, nil }
  end-of-mirror:
    about: A read of a mirror returns an end that the mirror has not reached.
    edits:
      - file: state.go
        from: "return g.shards.Get(cmd.Read.Shard).Read(*cmd.Read)"
        to: |-
          reply := g.shards.Get(cmd.Read.Shard).Read(*cmd.Read)
          if !g.serves(cmd.Read.Shard) { reply["end"] = reply["end"].(int) + 1 }
          return reply
  prefix: {wrong: batch-applied-twice}
  only-committed-records:
    about: The home offers a record to the mirror while the record's command is still in progress.
    edits:
      - {file: state.go, from: "const batch", to: "var pending = map[string]Send{}\nconst batch"}
      - file: main.go
        from: "return replica.Submit(Command{Send: &r}, wait)"
        to: |-
          replica.View(func() { pending[r.Shard] = r })
          defer replica.View(func() { delete(pending, r.Shard) })
          return replica.Submit(Command{Send: &r}, wait)
      - file: state.go
        from: "for name, shard := range g.shards {"
        to: |-
          for name, shard := range g.shards {
          if r, ok := pending[name]; ok && r.Number > shard.highest[r.Producer] && shard.End() == f.Ends[name] {
            records[name] = []Record{{shard.End() + 1, r.Producer, r.Number, r.Value}}
          }
  never-shrinks:
    about: A node answers reads of a mirror from its own state.
    edits:
      - file: main.go
        from: "r Read) (Body, error) {"
        to: |-
          r Read) (reply Body, _ error) {
          if !g.serves(r.Shard) { replica.View(func() { reply = g.apply(Command{Read: &r}) }); return reply, nil }
  durable-mirror:
    about: After a restart, a node skips the batches that were fetched before it started.
    edits:
      - {file: state.go, from: "type Fetched struct {", to: "type Fetched struct {\nAt int64"}
      - {file: state.go, from: "\tfor name, records :=", to: "if cmd.Copy.At < started { return nil }\nfor name, records :="}
      - {file: main.go, from: "func main", to: "var started = time.Now().UnixMilli()\nfunc main"}
      - {file: main.go, from: "replica.Submit(Command{Copy", to: "got.At = time.Now().UnixMilli()\nreplica.Submit(Command{Copy"}
  catches-up:
    about: A region pulls only every 4 s.
    edits: [{file: main.go, from: "200 * time.Millisecond", to: "4 * time.Second"}]
  definite-error:
    about: A forwarded send without a reply gets error 11.
    edits:
      - file: main.go
        from: "return Ask[Body](c, g.other(), request, wait)"
        to: |-
          reply, err := Ask[Body](c, g.other(), request, wait)
          if err != nil { return nil, &Error{Unavailable, ""} }
          return reply, nil
  send-latency:
    about: A send waits for 70 ms.
    edits: [{file: main.go, from: "r Send) (Body, error) {", to: "r Send) (Body, error) { time.Sleep(70 * time.Millisecond)"}]
  read-latency:
    about: A read waits for 70 ms.
    edits: [{file: main.go, from: "r Read) (Body, error) {", to: "r Read) (Body, error) { time.Sleep(70 * time.Millisecond)"}]
  available:
    about: A send needs a reply from the first node of its group.
    edits:
      - file: main.go
        from: "r Send) (Body, error) {"
        to: |-
          r Send) (Body, error) {
          if first := c.Groups[c.Group][0]; first != c.ID {
            if _, err := c.Call(first, Body{"type": "fetch"}, wait); err != nil { return nil, err }
          }
  survives-cut:
    about: A read of a mirror fails unless the home has replied within the last second.
    edits:
      - {file: main.go, from: 'import "time"', to: "import \"time\"\nimport \"sync/atomic\"\nvar cut atomic.Bool"}
      - file: main.go
        from: "if !replica.Leading() {"
        to: |-
          _, err := Ask[Body](c, g.other(), Body{"type": "fetch"}, time.Second)
          cut.Store(err != nil)
          if !replica.Leading() {
      - file: main.go
        from: "r Read) (Body, error) {"
        to: 'r Read) (Body, error) { if cut.Load() && !g.serves(r.Shard) { return nil, &Error{Unavailable, ""} }'
  each-node-survives-cut:
    about: The pull of the leading node holds a lock that reads need while it waits for the other region.
    edits:
      - {file: main.go, from: 'import "time"', to: "import \"time\"\nimport \"sync\"\nvar pulling sync.Mutex"}
      - {file: main.go, from: "got, err := Ask", to: "pulling.Lock()\ngot, err := Ask"}
      - {file: main.go, from: "\"ends\": ends}, wait)", to: "\"ends\": ends}, time.Minute)\npulling.Unlock()"}
      - {file: main.go, from: "r Read) (Body, error) {", to: "r Read) (Body, error) { pulling.Lock(); pulling.Unlock()"}
  recovers:
    about: After a pull has failed, the leading node serves no more sends.
    edits:
      - {file: main.go, from: 'import "time"', to: "import \"time\"\nimport \"sync/atomic\"\nvar broken atomic.Bool"}
      - {file: main.go, from: "if err == nil &&", to: "if err != nil { broken.Store(true) }\nif err == nil &&"}
      - {file: main.go, from: "r Send) (Body, error) {", to: 'r Send) (Body, error) { if broken.Load() { return nil, &Error{Timeout, ""} }'}
  final-requests:
    about: A node does not serve a long read of a mirror.
    edits:
      - file: main.go
        from: "r Read) (Body, error) {"
        to: 'r Read) (Body, error) { if !g.serves(r.Shard) && r.Max > 50 { return nil, &Error{Timeout, ""} }'
