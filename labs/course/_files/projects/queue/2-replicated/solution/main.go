// A replicated queue. Every request, including a read, goes through the consensus log.
package main

import "time"

// wait is a little shorter than the timeout of the clients.
const wait = 900 * time.Millisecond

// A Command is an entry of the consensus log. Exactly one field is set.
type Command struct {
	Send *Send `json:",omitempty"`
	Read *Read `json:",omitempty"`
}

func main() {
	Serve(func(c *Cluster) {
		shards := Shards{}
		replica := Replicate(c, func(cmd Command) Body {
			if cmd.Send != nil {
				return shards.Get(cmd.Send.Shard).Send(*cmd.Send)
			}
			return shards.Get(cmd.Read.Shard).Read(*cmd.Read)
		})

		Handle(c, "send", func(_ string, r Send) (Body, error) {
			return replica.Submit(Command{Send: &r}, wait)
		})
		Handle(c, "read", func(_ string, r Read) (Body, error) {
			return replica.Submit(Command{Read: &r}, wait)
		})
	})
}
