// A queue in two regions, either of which can take over the other's keyspace. state.go has the state machine.
package main

import "time"

const (
	wait      = 900 * time.Millisecond // a little shorter than the timeout of the clients
	pullEvery = 200 * time.Millisecond
)

// pull keeps the mirrors up to date, and finds out about a promotion of this region's keyspace.
func pull(c *Cluster, replica *Replica[Command, Body], g *Region) {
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
		if err != nil {
			continue
		}
		var news bool
		replica.View(func() { news = len(got.Records) > 0 || g.deposedBy(got) })
		if news {
			replica.Submit(Command{Copy: &got}, wait)
		}
	}
}

func main() {
	Serve(func(c *Cluster) {
		g := &Region{name: c.Group, shards: Shards{}, promotions: Promotions{}}
		replica := Replicate(c, g.apply)
		go pull(c, replica, g)

		// The log decides which region serves a send, because this node's own state may be from before a promotion.
		Handle(c, "send", func(_ string, r Send) (Body, error) {
			if reply, err := replica.Submit(Command{Send: &r}, wait); reply != nil || err != nil {
				return reply, err
			}
			request := Decode[Body](r)
			request["type"] = "forward"
			return Ask[Body](c, g.other(), request, wait)
		})
		Handle(c, "forward", func(_ string, r Send) (Body, error) {
			if reply, err := replica.Submit(Command{Send: &r}, wait); reply != nil || err != nil {
				return reply, err
			}
			// Not a definite error: a duplicate of this message may have been executed before the promotion.
			return nil, &Error{Timeout, "the keyspace has moved"}
		})
		Handle(c, "read", func(_ string, r Read) (Body, error) { return replica.Submit(Command{Read: &r}, wait) })
		Handle(c, "promote", func(_ string, r Keyspace) (Body, error) { return replica.Submit(Command{Promote: &r}, wait) })
		Handle(c, "report", func(_ string, r Keyspace) (Body, error) { return replica.Submit(Command{Report: &r}, wait) })
		Handle(c, "fetch", func(_ string, f Fetch) (reply Body, _ error) {
			replica.View(func() { reply = g.fetch(f) })
			return reply, nil
		})
	})
}
