// Stage 5: two regions, and a range that moves between their groups.
package main

// A Command is an entry of a group's log.
type Command struct {
	Kind   string `json:"kind"` // see Shard.Apply and Movable.Apply
	Txn    Txn    `json:"txn,omitzero"`
	Answer Answer `json:"answer,omitzero"` // of decide and resolve
	Move   Move   `json:"move,omitzero"`   // of seal and adopt
	Store  *Store `json:"store,omitempty"` // of adopt
}

// An Outcome is the result of a command.
type Outcome struct {
	Answer    Answer `json:"answer"`
	Blocked   bool   `json:"blocked,omitempty"`   // a key is locked, and nothing has changed
	Prepared  bool   `json:"prepared,omitempty"`  // the keys are now locked, and Answer is only this range's vote
	Elsewhere bool   `json:"elsewhere,omitempty"` // this group does not own range M, and nothing has changed
	Store     *Store `json:"store,omitempty"`     // of seal: the contents of range M, or nil if the move is long complete
}

func main() {
	Serve(func(c *Cluster) {
		shard, movable := NewShard(c.Group), NewMovable(c.Group)
		s := &Server{c, shard, Replicate(c, func(command Command) Outcome {
			switch command.Kind {
			case "use", "seal", "adopt":
				return movable.Apply(command)
			}
			return shard.Apply(command)
		})}
		s.Start()

		route := func(t Txn) (Outcome, error) {
			if first := t.Ranges()[0]; first != "M" {
				return s.Run(first, Command{Kind: "execute", Txn: t}, wait)
			}
			var owner string
			s.replica.View(func() { owner = movable.owner })
			return s.UseMovable(owner, t)
		}

		Handle(c, "txn", func(_ string, t Txn) (Body, error) {
			outcome, err := route(t)
			if err != nil {
				return nil, err
			}
			return outcome.Answer.Reply()
		})

		Handle(c, "move_range", func(_ string, m Move) (Body, error) {
			return Body{"type": "move_range_ok"}, s.Move(m)
		})
	})
}
