// Stage 4: two-phase commit, with the locks and the coordinator's records in the groups' logs.
package main

// A Command is an entry of a group's log.
type Command struct {
	Kind   string `json:"kind"` // execute, prepare, decide, resolve or forget
	Txn    Txn    `json:"txn"`
	Answer Answer `json:"answer,omitzero"` // of decide and resolve
}

// An Outcome is the result of a command.
type Outcome struct {
	Answer   Answer `json:"answer"`
	Blocked  bool   `json:"blocked,omitempty"`  // a key is locked, and nothing has changed
	Prepared bool   `json:"prepared,omitempty"` // the keys are now locked, and Answer is only this range's vote
}

func main() {
	Serve(func(c *Cluster) {
		shard := NewShard(c.Group)
		s := &Server{c, shard, Replicate(c, shard.Apply)}
		s.Start()

		Handle(c, "txn", func(_ string, t Txn) (Body, error) {
			outcome, err := s.Run(t.Ranges()[0], Command{Kind: "execute", Txn: t}, wait)
			if err != nil {
				return nil, err
			}
			return outcome.Answer.Reply()
		})
	})
}
