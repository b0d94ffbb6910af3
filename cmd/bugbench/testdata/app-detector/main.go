// Stateless API servers keep registers on three replicas, with majority reads and writes as in the ABD algorithm. Each
// API server sends heartbeats to the replicas, and sends no requests to a replica whose heartbeats have timed out.
package main

import (
	"cmp"
	"crypto/rand"
	"os"
	"sync"

	"textbook/internal/disk"
	"textbook/internal/rpc"
	"textbook/internal/service"
)

func main() {
	switch os.Args[1] {
	case "api":
		serveAPI()
	case "replica":
		serveReplica()
	}
}

// An entry is one version of a register.
type entry struct {
	Key, Value int
	Version    int
	WriteID    string // orders concurrent writes that have the same version
}

func (e entry) successor(value int) entry {
	return entry{Key: e.Key, Value: value, Version: e.Version + 1, WriteID: rand.Text()}
}

func compareVersions(a, b entry) int {
	return cmp.Or(cmp.Compare(a.Version, b.Version), cmp.Compare(a.WriteID, b.WriteID))
}

func serveReplica() {
	var mu sync.Mutex
	entries := map[int]entry{}
	log := disk.Open(func(e entry) { entries[e.Key] = e })
	rpc.Serve(map[string]rpc.Handler{
		"ping": rpc.Handle(func(any) (any, error) { return nil, nil }),
		"get": service.Locked(&mu, func(key int) (entry, error) {
			e := entries[key]
			e.Key = key
			return e, nil
		}),
		"put": service.Locked(&mu, func(e entry) (any, error) {
			if compareVersions(e, entries[e.Key]) > 0 {
				log.Commit(e)
				entries[e.Key] = e
			}
			return nil, nil
		}),
	})
}
