package analytics

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"faultlab/nodes"
)

// This file implements Search, with which an auditor learns which sensitive data is on a node's disk.

const (
	markHead = "m:"
	// MarkSize is the length of an event's marker, in bytes.
	MarkSize  = 14
	nameSize  = 10
	opensMost = 15 // the maximum number of batches that a search tries to decrypt, because decryption is slow
)

// Mark returns a random marker for an event. An audit searches the disks for such markers.
func Mark(r *rand.Rand) string { return fmt.Sprintf("%s%012x", markHead, r.Uint64()>>16) }

// search scans this node's logs for markers, user names and private keys, and tries those keys on the secret-shared
// reports.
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

// Scan searches the contents of a disk. It returns the event markers, the strings that look like user names, and the
// public key of each private key that it finds.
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

// marks returns the concatenation of all event markers in data.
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

// names returns all strings in data that have the form of a user name, such as "A/kqzvhwpt".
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

// open tries to decrypt secret-shared reports with the given keys. It tries at most opensMost batches, and starts with
// the newest window. It counts a report in f.Opened if the keys decrypt the shares of at least one node. It also counts
// the report in f.Read if the keys decrypt the shares of at least two nodes.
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
