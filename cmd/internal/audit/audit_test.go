package audit

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"golang.org/x/mod/sumdb/tlog"

	"faultlab/nodes/settlement"
)

// A replica serves a log in which every entry has the amount 7.
type replica struct {
	size, base, confirmed uint64
	served                int64 // the amount in the entries that it returns
	unsigned              bool
	hashes                []tlog.Hash
}

func entry(index uint64, amount int64) *settlement.Entry {
	return &settlement.Entry{Shard: "US1", Index: index, Amount: amount}
}

func (r *replica) ReadHashes(indexes []int64) (all []tlog.Hash, err error) {
	for _, i := range indexes {
		all = append(all, r.hashes[i])
	}
	return all, nil
}

func (r *replica) ServeHTTP(w http.ResponseWriter, post *http.Request) {
	var in struct {
		Type                      string
		First, Count, Index, Size uint64
	}
	json.NewDecoder(post.Body).Decode(&in)
	root, _ := tlog.TreeHash(int64(r.size), r)
	head := settlement.Head{Shard: "US1", Size: r.size, Root: settlement.Hash(root), Node: "l1"}
	if seed := settlement.SeedOf("l1"); !r.unsigned {
		head.Sig = ed25519.Sign(ed25519.NewKeyFromSeed(seed[:]), settlement.HeadBytes(&head))
	}
	var reply any = settlement.Balance{Size: r.size}
	switch in.Type {
	case "confirm_export":
		r.confirmed = in.Size
	case "get_entries":
		page := settlement.Entries{Head: head, Base: r.base}
		for i := max(in.First, r.base); i < in.First+in.Count; i++ {
			page.Entries = append(page.Entries, entry(i, r.served).Canonical())
		}
		reply = page
	case "get_proof":
		proof := settlement.Proof{Head: head}
		path, _ := tlog.ProveRecord(int64(r.size), int64(in.Index), r)
		for _, h := range path {
			proof.Path = append(proof.Path, settlement.Hash(h))
		}
		reply = proof
	}
	json.NewEncoder(w).Encode(reply)
}

func TestAuditConfirmsOnlyVerifiedEntries(t *testing.T) {
	edit := func(path string) {
		text, _ := os.ReadFile(path)
		text[bytes.LastIndex(text, []byte(`"amount":7`))+len(`"amount":`)] = '8'
		os.WriteFile(path, text, 0o666)
	}
	for name, c := range map[string]struct {
		change    func(*replica) // after an export of 256 entries, when the log has 800
		want      error
		confirmed uint64
	}{
		"compacted after export":  {func(r *replica) { r.base = 256 }, nil, 768},
		"compacted before export": {func(r *replica) { r.base = 512 }, ErrIncomplete, 768},
		"wrong entries":           {func(r *replica) { r.served = 8 }, ErrInvalid, 256},
		"unsigned head":           {func(r *replica) { r.unsigned = true }, ErrInvalid, 256},
		"truncated log":           {func(r *replica) { r.size = 200 }, ErrInvalid, 256},
		"edited export":           {func(*replica) { edit("archive/US1.0.json") }, ErrInvalid, 256},
		"edited receipt":          {func(*replica) { edit("receipt") }, ErrInvalid, 768},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			r := &replica{size: 256, served: 7}
			for i := range uint64(800) {
				hashes, _ := tlog.StoredHashes(int64(i), entry(i, 7).Canonical(), r)
				r.hashes = append(r.hashes, hashes...)
			}
			receipt, _ := json.Marshal(settlement.Receipt{Entry: *entry(5, 7)})
			os.WriteFile("receipt", append([]byte("\ufeff"), receipt...), 0o666)
			audit := func() error {
				server := httptest.NewServer(r)
				defer server.Close()
				return Job{Address: server.URL, Shard: "US1", Export: "archive", Receipt: "receipt"}.Run(t.Context(), io.Discard)
			}
			if err := audit(); err != nil {
				t.Fatal(err)
			}
			r.size = 800
			c.change(r)
			if err := audit(); !errors.Is(err, c.want) || r.confirmed != c.confirmed {
				t.Errorf("got %v with %d entries confirmed, want %v with %d", err, r.confirmed, c.want, c.confirmed)
			}
		})
	}
}
