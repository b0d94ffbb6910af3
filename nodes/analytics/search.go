package analytics

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"faultlab/nodes"
)

// This file is what an auditor asks of a node: what is there to be found on its disk.

const (
	markHead = "m:"
	// MarkSize is that of a mark.
	MarkSize  = 14 // bytes
	nameSize  = 10
	opensMost = 15 // batches of reports that an audit tries its keys on: it takes a while
)

// Mark makes a mark for an event.
func Mark(r *rand.Rand) string { return fmt.Sprintf("%s%012x", markHead, r.Uint64()>>16) }

// search looks through all that is on disk for marks, names and private keys, and opens what it can.
func (x *node) search(env nodes.Env) (f Found) {
	var all [][]byte
	for _, name := range []string{x.region, budgetGroup, "keys", "warehouse"} {
		snapshot, _, records, _ := env.Disk().Log(name).Read()
		all = append(append(all, snapshot), records...)
	}
	f, _ = Scan(all)
	if s := x.state(); s != nil {
		f.open(s, secrets(all))
	}
	return f
}

// Scan finds marks, what may be names, and the public halves of all private keys in what a disk holds.
func Scan(disk [][]byte) (f Found, keys [][]byte) {
	for _, data := range disk {
		f.Marks += string(marks(data))
		f.Users = append(f.Users, names(data)...)
	}
	for _, k := range secrets(disk) {
		keys = append(keys, k.public)
	}
	return f, keys
}

// marks finds marks of events, one after another.
func marks(data []byte) (found []byte) {
	for {
		at := bytes.Index(data, []byte(markHead))
		if at < 0 || len(data) < at+MarkSize {
			return found
		}
		mark := data[at : at+MarkSize]
		if data = data[at+len(markHead):]; len(bytes.Trim(mark[len(markHead):], "0123456789abcdef")) == 0 {
			found = append(found, mark...)
		}
	}
}

// names finds names of users: "A/kqzvhwpt".
func names(data []byte) (found []string) {
	for at := 0; ; at++ {
		next := bytes.IndexByte(data[at:], '/')
		if next < 0 {
			return found
		}
		if at += next; at < 1 || data[at-1] < 'A' || data[at-1] > 'Z' || len(data) < at-1+nameSize {
			continue
		}
		name := data[at-1 : at-1+nameSize]
		if !slices.ContainsFunc(name[2:], func(c byte) bool { return c < 'a' || c > 'z' }) {
			found = append(found, string(name))
		}
	}
}

// open tries keys on what is sealed, of the latest windows first.
func (f *Found) open(s *region, keys []key) {
	tried := 0
	for i := len(s.Windows) - 1; i >= 0; i-- {
		of := s.Windows[i].Metrics
		for _, name := range slices.Sorted(maps.Keys(of)) {
			for _, r := range of[name].Reports {
				if tried++; tried > opensMost {
					return
				}
				opens, people := 0, len(r.Public)/len(pairs)
				for at := range r.To {
					if shares, _ := r.open(at, keys); shares != nil {
						opens++
					}
				}
				if opens > 0 {
					f.Opened += people
				}
				if opens > 1 {
					f.Read += people
				}
			}
		}
	}
}
