// A queue on one node. Each new record is written to a file before any client can see it.
package main

import "sync"

func main() {
	Serve(func(c *Cluster) {
		var mu sync.Mutex // held until a new record is on disk, so that no read or retry sees it earlier
		shards := Shards{}

		file, lines := OpenLog("records")
		for _, line := range lines {
			r := Decode[Send](line)
			shards.Get(r.Shard).Send(r)
		}

		Handle(c, "send", func(_ string, r Send) (Body, error) {
			mu.Lock()
			defer mu.Unlock()
			shard := shards.Get(r.Shard)
			end := shard.End()
			reply := shard.Send(r)
			if shard.End() > end {
				file.Append(Decode[Body](r))
			}
			return reply, nil
		})
		Handle(c, "read", func(_ string, r Read) (Body, error) {
			mu.Lock()
			defer mu.Unlock()
			return shards.Get(r.Shard).Read(r), nil
		})
	})
}
