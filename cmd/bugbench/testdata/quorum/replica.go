package main

import (
	"cmp"
	"sync"

	"textbook/internal/bug"
	"textbook/internal/disk"
)

// A version is a value of a key, with the timestamp (Counter, Writer).
type version struct {
	Key, Value int
	Counter    int
	Writer     uint64 // random for each write, because a server coordinates several writes at a time
}

func byTimestamp(a, b version) int {
	if a.Counter != b.Counter || bug.On("no-tie-break") {
		return cmp.Compare(a.Counter, b.Counter)
	}
	return cmp.Compare(a.Writer, b.Writer)
}

// A replica stores the newest version of each key. It reveals only durable versions.
type replica struct {
	mu       sync.Mutex
	file     disk.Log[version]
	versions map[int]version
}

func openReplica() *replica {
	r := &replica{versions: map[int]version{}}
	r.file = disk.Open(func(v version) { r.versions[v.Key] = v })
	return r
}

// merge stores v if it is newer than the replica's version, and returns the newer of the two. A version without a
// timestamp is therefore a query.
func (r *replica) merge(v version) (version, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if byTimestamp(v, r.versions[v.Key]) > 0 {
		r.file.Append(v)
		if bug.On("ack-before-fsync") {
			go r.file.Sync()
		} else {
			r.file.Sync()
		}
		r.versions[v.Key] = v
	}
	return r.versions[v.Key], nil
}
