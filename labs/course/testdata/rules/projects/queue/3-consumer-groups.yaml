rules:
  independent-groups:
    about: All consumer groups share their cursors.
    edits:
      - {file: state.go, from: "var shardNames", to: "var cursors = map[string]int{}\nvar shardNames"}
      - {file: state.go, from: "cursors: map[string]int{}", to: "cursors: cursors"}
  first-generation:
    about: The first generation is 0.
    edits: [{file: state.go, from: "&Group{", to: "&Group{generation: -1, "}]
  generation-never-falls:
    about: The generation wraps around after 5.
    edits: [{file: state.go, from: "g.generation++", to: "g.generation = g.generation%5 + 1"}]
  one-owner: {wrong: unsorted-members}
  every-shard-owned:
    about: With three members, the fourth shard has no owner.
    edits: [{file: state.go, from: "range shardNames {\n\t\t\tg.owners", to: "range shardNames { if len(members) == 3 && i == 3 { break }\ng.owners"}]
  cursor-starts-at-zero:
    about: A cursor starts at -1.
    edits: [{file: state.go, from: "cursors: map[string]int{}", to: 'cursors: map[string]int{"A/0": -1, "A/1": -1, "A/2": -1, "A/3": -1}'}]
  change-raises-generation:
    about: The end of a session changes the assignment, but not the generation.
    edits: [{file: state.go, from: "g.Leave(s.Member)", to: "g.Leave(s.Member)\ng.generation--"}]
  no-other-change:
    about: A refused poll starts a generation.
    edits:
      - file: state.go
        from: "return refused(\"join again\")\n\t}\n\treturn shard"
        to: "if r.Generation == g.generation { g.rebalance() }\nreturn refused(\"join again\")\n}\nreturn shard"
  even-shares:
    about: The shards are divided into chunks of a rounded-up size, so three members own 2, 2 and 0.
    edits: [{file: state.go, from: "members[i%len(members)]", to: "members[i/((len(shardNames)+len(members)-1)/len(members))]"}]
  empty-group-keeps-cursors:
    about: The cursors are reset when the last member is removed.
    edits: [{file: state.go, from: "delete(g.sessions, member)", to: "delete(g.sessions, member)\nif len(g.sessions) == 0 { clear(g.cursors) }"}]
  empty-group-keeps-generation:
    about: The first member of an empty group starts generation 1.
    edits: [{file: state.go, from: "g.joins++", to: "g.joins++\nif len(g.sessions) == 0 { g.generation = 0 }"}]
  linearizable:
    about: A node answers polls from its own state.
    edits:
      - file: main.go
        from: "return replica.Submit(Command{Poll: &r}, wait)"
        to: "var reply Body; replica.View(func() { reply = q.apply(Command{Poll: &r}) }); return reply, nil"
  durable:
    about: After a restart, a node skips the commits that were submitted before it started.
    edits:
      - {file: state.go, from: "type Commit struct {", to: "type Commit struct {\nAt int64"}
      - {file: main.go, from: "func main", to: "var started = time.Now().UnixMilli()\nfunc main"}
      - {file: main.go, from: "case cmd.Commit != nil:", to: "case cmd.Commit != nil:\nif cmd.Commit.At < started { cmd.Commit.Seq = 0 }"}
      - {file: main.go, from: "r Commit) (Body, error) {", to: "r Commit) (Body, error) { r.At = time.Now().UnixMilli();"}
  join-adds:
    about: A third member is not added.
    edits:
      - file: state.go
        from: "g.joins++"
        to: "g.joins++\nif !known && len(g.sessions) == 2 { return Body{\"type\": \"assigned\", \"generation\": g.generation} }"
  heartbeat:
    about: Every tenth heartbeat starts a generation.
    edits: [{file: state.go, from: "if !known {", to: "if !known || g.joins%10 == 0 {"}]
  join-returns-cursors:
    about: A join returns the cursor 0.
    edits: [{file: state.go, from: '"seq": g.cursors[shard]', to: '"seq": 0'}]
  leave-removes:
    about: A leave starts a generation, but the member stays until its session ends.
    edits:
      - {file: state.go, from: "\t\tdelete(g.sessions, member)\n", to: ""}
      - {file: state.go, from: "g.Leave(s.Member)", to: "delete(g.sessions, s.Member)\ng.rebalance()"}
  leave-of-non-member:
    about: The leave of a consumer that is no member starts a generation.
    edits: [{file: state.go, from: "_, known := g.sessions[member]; known {", to: "true {"}]
  leave-returns-generation:
    about: A leave returns the generation before the removal.
    edits:
      - {file: state.go, from: "if _, known :=", to: "before := g.generation\nif _, known :="}
      - {file: state.go, from: '"generation": g.generation}', to: '"generation": before}'}
  leave-returns-no-shards:
    about: The reply to a leave has a shard.
    edits: [{file: state.go, from: '"generation": g.generation}', to: '"generation": g.generation, "shards": []Body{{"shard": "A/0", "seq": 0}}}'}]
  refusal-is-no-error:
    about: A fenced commit gets error 11.
    edits: [{file: state.go, from: "refused(\"join again\")\n\t}\n\tg.cursors", to: "Body{\"type\": \"error\", \"code\": 11}\n}\ng.cursors"}]
  fences-old-generation:
    about: The owner of a shard may use an old generation.
    edits: [{file: state.go, from: "generation == g.generation", to: "generation <= g.generation"}]
  fences-future-generation:
    about: The owner of a shard may use a generation that has not started.
    edits: [{file: state.go, from: "generation == g.generation", to: "generation >= g.generation"}]
  fences-stranger:
    about: Only a member is checked for ownership.
    edits: [{file: state.go, from: "g.owners[shard] == member\n}", to: "(g.owners[shard] == member || g.sessions[member] == 0)\n}"}]
  fences-other-member:
    about: In the current generation, a member may use any shard.
    edits: [{file: state.go, from: " && g.owners[shard] == member", to: ""}]
  refusal-changes-nothing:
    about: A refused commit moves the cursor.
    edits: [{file: state.go, from: "Commit(r Commit) Body {", to: "Commit(r Commit) Body {\ng.cursors[r.Shard] = max(g.cursors[r.Shard], r.Seq)"}]
  accepts-owner:
    about: The owner's commit of an old position is refused.
    edits: [{file: state.go, from: "Commit(r Commit) Body {", to: "Commit(r Commit) Body {\nif r.Seq < g.cursors[r.Shard] { return refused(\"too old\") }"}]
  atomic-fence: {wrong: fence-then-commit}
  poll-starts-after:
    about: A poll skips the records up to the cursor.
    edits: [{file: state.go, from: "return shard.Read(r.Read)", to: "r.After = max(r.After, g.cursors[r.Shard])\nreturn shard.Read(r.Read)"}]
  poll-keeps-cursor:
    about: A poll commits the records that it returns.
    edits:
      - file: state.go
        from: "return shard.Read(r.Read)"
        to: "g.cursors[r.Shard] = max(g.cursors[r.Shard], min(r.After+r.Max, shard.End()))\nreturn shard.Read(r.Read)"
  commit-never-lowers:
    about: A commit overwrites the cursor.
    edits: [{file: state.go, from: "max(g.cursors[r.Shard], r.Seq)", to: "r.Seq"}]
  commit-returns-cursor:
    about: A commit returns its own position.
    edits: [{file: state.go, from: '"seq": g.cursors[r.Shard]', to: '"seq": r.Seq'}]
  expires: {wrong: no-expiry}
  session-at-least:
    about: A session ends after about 1.6 s.
    edits: [{file: main.go, from: "3 * time.Second", to: "1400 * time.Millisecond"}]
  session-at-most:
    about: A session ends after 6 s.
    edits: [{file: main.go, from: "3 * time.Second", to: "6 * time.Second"}]
  sessions-after-clock-jump: {wrong: wall-clock-sessions}
  rejoin:
    about: A consumer that has left is not added again.
    edits:
      - {file: state.go, from: "delete(g.sessions, member)", to: "delete(g.sessions, member)\ng.cursors[member] = 1"}
      - {file: state.go, from: "g.Leave(s.Member)", to: "delete(g.sessions, s.Member)\ng.rebalance()"}
      - file: state.go
        from: "g.joins++"
        to: "g.joins++\nif g.cursors[member] > 0 { return Body{\"type\": \"assigned\", \"generation\": g.generation} }"
  each-type:
    about: leave needs every node.
    edits:
      - file: main.go
        from: 'Handle(c, "leave", func(_ string, r Consumer) (Body, error) {'
        to: |-
          Handle(c, "ping", func(string, struct{}) (Body, error) { return Body{"type": "ping_ok"}, nil })
          Handle(c, "leave", func(_ string, r Consumer) (Body, error) {
            for _, peer := range c.Groups[c.Group] {
              if _, err := c.Call(peer, Body{"type": "ping"}, wait/3); err != nil {
                return nil, &Error{Unavailable, peer + " does not answer"}
              }
            };
correct:
  short-renewed-sessions:
    about: >-
      Sessions last little more than 2 s, and accepted polls and commits renew them. Generations rise in steps of 10, and
      each generation rotates the shards.
    edits:
      - {file: main.go, from: "3 * time.Second", to: "2050 * time.Millisecond"}
      - {file: state.go, from: "g.generation++", to: "g.generation += 10"}
      - {file: state.go, from: "members[i%len(members)]", to: "members[(i+g.generation/10)%len(members)]"}
      - file: state.go
        from: "return generation == g.generation && g.owners[shard] == member"
        to: |-
          if generation != g.generation || g.owners[shard] != member { return false }
          g.joins++
          g.sessions[member] = g.joins
          return true
