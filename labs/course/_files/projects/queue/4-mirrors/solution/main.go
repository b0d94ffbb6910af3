// A queue in two regions. Each region serves one keyspace, and pulls the other keyspace into a mirror.
package main

import "time"

const (
	wait      = 900 * time.Millisecond // a little shorter than the timeout of the clients
	pullEvery = 200 * time.Millisecond
)

// pull keeps the mirror up to date. After any failure, the next round starts again from the replicated state.
func pull(c *Cluster, replica *Replica[Command, Body], g Region) {
	for range time.Tick(pullEvery) {
		if !replica.Leading() {
			continue
		}
		ends := map[string]int{}
		replica.View(func() {
			for name, shard := range g.shards {
				ends[name] = shard.End()
			}
		})
		got, err := Ask[Fetched](c, g.other(), Body{"type": "fetch", "ends": ends}, wait)
		if err == nil && len(got.Records) > 0 {
			replica.Submit(Command{Copy: &got}, wait)
		}
	}
}

func main() {
	Serve(func(c *Cluster) {
		g := Region{c.Group, Shards{}}
		replica := Replicate(c, g.apply)
		go pull(c, replica, g)

		Handle(c, "send", func(_ string, r Send) (Body, error) {
			if !g.serves(r.Shard) {
				request := Decode[Body](r)
				request["type"] = "send"
				return Ask[Body](c, g.other(), request, wait)
			}
			return replica.Submit(Command{Send: &r}, wait)
		})
		Handle(c, "read", func(_ string, r Read) (Body, error) {
			return replica.Submit(Command{Read: &r}, wait)
		})
		Handle(c, "fetch", func(_ string, f Fetch) (reply Body, _ error) {
			replica.View(func() { reply = g.fetch(f) })
			return reply, nil
		})
	})
}
