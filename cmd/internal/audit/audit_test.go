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

	"faultlab/nodes/designs/settlement"
)

// A replica serves a log in which every entry has the same amount.
type replica struct {
	size, base, confirmed uint64
	served                int64 // the amount in the entries that it returns
	unsigned              bool
	hashes                []tlog.Hash
}

// entry returns an entry with all four times.
func entry(index uint64, amount int64) *settlement.Entry {
	now := epoch + int64(index)*1_000_003
	return &settlement.Entry{
		Shard: "US1", Index: index, Amount: amount, Time: now, Expires: now + 20e9,
		Quote: settlement.Quote{Issued: now - 77_777, Until: now - 77_777 + 5001e6},
	}
}

const epoch = 1_800_000_000_123_456_789

// newReplica returns a replica that can grow to 800 entries.
func newReplica(size uint64, amount int64) *replica {
	r := &replica{size: size, served: amount}
	for i := range uint64(800) {
		hashes, _ := tlog.StoredHashes(int64(i), entry(i, amount).Canonical(), r)
		r.hashes = append(r.hashes, hashes...)
	}
	return r
}

func (r *replica) proof(index uint64) (p settlement.Proof) {
	root, _ := tlog.TreeHash(int64(r.size), r)
	p.Head = settlement.Head{Shard: "US1", Size: r.size, Root: settlement.Hash(root), Node: "l1", Time: epoch}
	if seed := settlement.SeedOf("l1"); !r.unsigned {
		p.Head.Sig = ed25519.Sign(ed25519.NewKeyFromSeed(seed[:]), settlement.HeadBytes(&p.Head))
	}
	path, _ := tlog.ProveRecord(int64(r.size), int64(index), r)
	for _, h := range path {
		p.Path = append(p.Path, settlement.Hash(h))
	}
	return p
}

func (r *replica) saveReceipt() {
	p := r.proof(5)
	text, _ := json.Marshal(settlement.Receipt{Entry: *entry(5, r.served), Head: p.Head, Proof: p.Path})
	os.WriteFile("receipt", text, 0o666)
}

func (r *replica) audit(t *testing.T, export, receipt string) error {
	server := httptest.NewServer(r)
	defer server.Close()
	return Job{Address: server.URL, Shard: "US1", Export: export, Receipt: receipt}.Run(t.Context(), io.Discard)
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
	var reply any = settlement.Balance{Size: r.size}
	switch in.Type {
	case "confirm_export":
		r.confirmed = in.Size
	case "get_entries":
		page := settlement.Entries{Head: r.proof(0).Head, Base: r.base}
		for i := max(in.First, r.base); i < in.First+in.Count; i++ {
			page.Entries = append(page.Entries, entry(i, r.served).Canonical())
		}
		reply = page
	case "get_proof":
		reply = r.proof(in.Index)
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
		"edited receipt":          {func(*replica) { edit("receipt") }, ErrInvalid, 256},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			r := newReplica(256, 7)
			r.saveReceipt()
			if err := r.audit(t, "archive", "receipt"); err != nil {
				t.Fatal(err)
			}
			r.size = 800
			c.change(r)
			if err := r.audit(t, "archive", "receipt"); !errors.Is(err, c.want) || r.confirmed != c.confirmed {
				t.Errorf("got %v with %d entries confirmed, want %v with %d", err, r.confirmed, c.want, c.confirmed)
			}
		})
	}
}

func TestLedgerExposesForgeryThatIsSignedAgain(t *testing.T) {
	t.Chdir(t.TempDir())
	newReplica(300, 8).saveReceipt()
	if err := newReplica(300, 7).audit(t, "", "receipt"); !errors.Is(err, ErrInvalid) {
		t.Error(err)
	}
}
