package settlement

import (
	"faultlab/checker/ledger"
	s "faultlab/nodes/designs/settlement"
)

type readableEntry struct {
	Index   uint64       `json:"entry"`
	Kind    string       `json:"kind"`
	Payment string       `json:"payment,omitempty"`
	State   string       `json:"state,omitempty"`
	Verdict string       `json:"verdict,omitempty"`
	Key     string       `json:"key,omitempty"`
	Legs    []ledger.Leg `json:"legs,omitempty"`
}

// readable decodes the entries of a reply, which clients get as canonical bytes.
func readable(reply any) any {
	out, ok := reply.(s.Entries)
	if !ok {
		return reply
	}
	type entries struct { // reports show the name of the type
		Shard   string          `json:"shard"`
		Size    uint64          `json:"size"` // of the log
		Entries []readableEntry `json:"entries"`
	}
	shown := entries{Shard: out.Shard, Size: out.Head.Size, Entries: []readableEntry{}}
	for k, data := range out.Entries {
		one := readableEntry{Index: out.First + uint64(k), Kind: "malformed"}
		if e, err := ledger.Decode(data); err == nil {
			one = readableEntry{one.Index, e.Kind, e.Payment, e.State, e.Verdict, e.Key, e.Legs}
		}
		shown.Entries = append(shown.Entries, one)
	}
	return shown
}
