// Package audit exports and verifies the log of a running settlement ledger.
package audit

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/bits"
	"os"
	"path/filepath"
	"runtime"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"faultlab/checker/ledger"
	"faultlab/checker/merkle"
	"faultlab/cmd/internal/atomicfile"
	"faultlab/nodes/settlement"
)

// The findings of an audit.
var (
	ErrInvalid    = errors.New("does not verify")
	ErrIncomplete = errors.New("the export is incomplete")
)

const segmentSize = settlement.SegmentSize

// A Job is one audit of a shard.
type Job struct {
	Address, Shard string
	Export         string // the folder for the segments, or ""
	Compact        bool
	Receipt        string // the file of a receipt, or ""
}

// A segment is one file of an export. Proof is that of the first entry.
type segment struct {
	Entries []settlement.Entry `json:"entries"`
	Proof   settlement.Proof   `json:"proof"`
}

// Run performs the audit, and prints the result of each step.
func (j Job) Run(ctx context.Context, out io.Writer) error {
	var receipt settlement.Receipt
	if j.Receipt != "" {
		if err := readJSON(j.Receipt, &receipt); err != nil {
			return err
		}
		if receipt.Entry.Shard != j.Shard {
			return fmt.Errorf("%s is not a receipt of shard %s", j.Receipt, j.Shard)
		}
	}
	if j.Export != "" {
		if err := j.export(ctx, out); err != nil {
			return err
		}
	}
	if j.Compact {
		if err := j.call(ctx, settlement.Compact{Shard: j.Shard}, new(settlement.Done)); err != nil {
			return err
		}
	}
	log, err := j.currentLog(ctx)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "%s has compacted %d of its %d entries\n", j.Shard, log.Base, log.Head.Size)
	if j.Receipt == "" {
		return nil
	}
	e := receipt.Entry
	if _, err := j.prove(ctx, log.Head.Size, e.Index, e); err != nil {
		return fmt.Errorf("%s: %w", j.Receipt, err)
	}
	kept := "retained"
	if e.Index < log.Base {
		kept = "compacted"
	}
	fmt.Fprintf(out, "the receipt for the %s entry %d verifies: payment %s is %s\n",
		kept, e.Index, e.Payment, cmp.Or(string(e.State), string(e.Kind)))
	return nil
}

// export stores all full segments, and confirms them once they are durable.
func (j Job) export(ctx context.Context, out io.Writer) error {
	log, err := j.currentLog(ctx)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(j.Export, 0o777); err != nil {
		return err
	}
	var size, missing uint64
	for ; ; size += segmentSize {
		path := filepath.Join(j.Export, fmt.Sprintf("%s.%d.json", j.Shard, size/segmentSize))
		if _, err := os.Stat(path); err != nil && size+segmentSize > log.Head.Size {
			break // a file beyond the end of the log would show that the log has shrunk
		}
		switch err := j.store(ctx, path, log.Head.Size, size); {
		case errors.Is(err, ErrIncomplete):
			missing += segmentSize
		case err != nil:
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	if err := errors.Join(syncDir(j.Export), syncDir(filepath.Join(j.Export, ".."))); err != nil {
		return err
	}
	if err := j.call(ctx, settlement.ConfirmExport{Shard: j.Shard, Size: size}, new(settlement.Done)); err != nil {
		return err
	}
	fmt.Fprintf(out, "%s holds %d verified entries of %s\n", j.Export, size-missing, j.Shard)
	if missing > 0 {
		return fmt.Errorf("%w: %d entries were already compacted", ErrIncomplete, missing)
	}
	return nil
}

// store verifies and syncs the file of the segment that starts at first. It fetches the segment if there is no file.
func (j Job) store(ctx context.Context, path string, logSize, first uint64) error {
	var s segment
	err := readJSON(path, &s)
	isNew := errors.Is(err, fs.ErrNotExist)
	if isNew {
		s.Entries, err = j.fetch(ctx, first)
	}
	if err != nil {
		return err
	}
	if len(s.Entries) != segmentSize {
		return fmt.Errorf("a segment of %d entries %w", len(s.Entries), ErrInvalid)
	}
	s.Proof, err = j.prove(ctx, logSize, first, s.Entries...)
	if err == nil && isNew {
		err = atomicfile.Write(path, func(w io.Writer) error { return json.NewEncoder(w).Encode(s) })
	}
	if err != nil {
		return err
	}
	return syncFile(path)
}

// prove gets and verifies a proof for one entry or one full segment. Both are subtrees, so the upper part of the first
// entry's audit path proves all the entries.
func (j Job) prove(ctx context.Context, logSize, first uint64, entries ...settlement.Entry) (p settlement.Proof, err error) {
	if first >= logSize {
		return p, fmt.Errorf("entry %d %w: the log has only %d entries", first, ErrInvalid, logSize)
	}
	if err := j.call(ctx, settlement.GetProof{Shard: j.Shard, Index: first}, &p); err != nil {
		return p, err
	}
	head := &p.Head
	if head.Shard != j.Shard || !ed25519.Verify(ledger.Key(string(head.Node)), settlement.HeadBytes(head), head.Sig) {
		return p, fmt.Errorf("the signature of the tree head %w", ErrInvalid)
	}
	var subtree merkle.Builder
	for _, e := range entries {
		subtree.Add(merkle.Leaf(e.Canonical()))
	}
	height := bits.TrailingZeros64(subtree.Size())
	var path []merkle.Hash
	for _, h := range p.Path[min(height, len(p.Path)):] {
		path = append(path, merkle.Hash(h))
	}
	if !merkle.Included(subtree.Root(), first>>height, (head.Size-1)>>height+1, path, merkle.Hash(head.Root)) {
		return p, fmt.Errorf("the content %w under the Merkle root of %s", ErrInvalid, j.Shard)
	}
	return p, nil
}

// readJSON decodes a file, which may have a byte order mark.
func readJSON(path string, value any) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := json.NewDecoder(transform.NewReader(file, unicode.BOMOverride(transform.Nop))).Decode(value); err != nil {
		return fmt.Errorf("read %s as JSON: %w", path, err)
	}
	return nil
}

// syncDir makes the names in a folder durable. On Windows that is neither possible nor necessary.
func syncDir(path string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	return syncFile(path)
}

func syncFile(path string) error {
	access := os.O_RDONLY
	if runtime.GOOS == "windows" { // which syncs only a file that is open for writing
		access = os.O_RDWR
	}
	file, err := os.OpenFile(path, access, 0)
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}
