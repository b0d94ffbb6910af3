package audit

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"

	"faultlab/nodes/designs/settlement"
)

// This file verifies a receipt and an export by their own proofs, without the ledger.

// A segment is one file of an export. Proof is that of the first entry.
type segment struct {
	Entries []settlement.Entry `json:"entries"`
	Proof   settlement.Proof   `json:"proof"`
}

// segmentName matches the name of a segment's file: its shard and its number.
var segmentName = regexp.MustCompile(`^(\w+)\.(0|[1-9]\d{0,15})\.json$`)

// evidence is the verified content of a job's files.
type evidence struct {
	receipt  *settlement.Entry   // nil without a receipt
	segments map[string][]uint64 // their numbers, by shard
	sizes    map[string]uint64   // of the largest signed tree, by shard
	claims   claims
}

// verifyFiles verifies the receipt and the existing segments.
func (j Job) verifyFiles(out io.Writer) (*evidence, error) {
	v := &evidence{segments: map[string][]uint64{}, sizes: map[string]uint64{}, claims: claims{}}
	if j.Receipt != "" {
		if err := v.addReceipt(j.Receipt, out); err != nil {
			return nil, fmt.Errorf("%s: %w", j.Receipt, err)
		}
		if j.Shard != "" && v.receipt.Shard != j.Shard {
			return nil, fmt.Errorf("%s is not a receipt of shard %s", j.Receipt, j.Shard)
		}
	}
	if j.Export == "" {
		return v, nil
	}
	files, err := os.ReadDir(j.Export)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, file := range files {
		path := filepath.Join(j.Export, file.Name())
		switch name := segmentName.FindStringSubmatch(file.Name()); {
		case name != nil && (j.Shard == "" || j.Shard == name[1]):
			number, _ := strconv.ParseUint(name[2], 10, 64) // the pattern has checked it
			if err := v.addSegment(path, name[1], number); err != nil {
				return nil, fmt.Errorf("%s: %w", path, err)
			}
		case name == nil && filepath.Ext(path) == ".json" && path != filepath.Clean(j.Receipt):
			fmt.Fprintf(out, "not checked: %s, whose name is not SHARD.NUMBER.json\n", path)
		}
	}
	return v, nil
}

func (v *evidence) addReceipt(path string, out io.Writer) error {
	var r settlement.Receipt
	if err := readJSON(path, fields{"entry": &r.Entry, "head": &r.Head, "proof": &r.Proof}); err != nil {
		return err
	}
	p := settlement.Proof{Head: restoreHead(r.Head), Path: r.Proof}
	e := restoreEntry(r.Entry, p)
	if err := verify(p, e.Shard, e.Index, e); err != nil {
		return blameRounding(err, "but restoring their digits did not help", r.Entry)
	}
	if p.Head.Time != r.Head.Time || !bytes.Equal(e.Canonical(), r.Entry.Canonical()) {
		fmt.Fprintf(out, "the times in %s were %s; the entry's exact time is %d\n", path, roundedBy, e.Time)
	}
	v.receipt = &e
	return v.add(path, p, e)
}

func (v *evidence) addSegment(path, shard string, number uint64) error {
	var s segment
	if err := readJSON(path, fields{"entries": &s.Entries, "proof": &s.Proof}); err != nil {
		return err
	}
	if len(s.Entries) != segmentSize {
		return fmt.Errorf("a segment of %d entries %w", len(s.Entries), ErrInvalid)
	}
	if err := verify(s.Proof, shard, number*segmentSize, s.Entries...); err != nil {
		return blameRounding(err, "so use the original file", s.Entries...)
	}
	v.segments[shard] = append(v.segments[shard], number)
	return v.add(path, s.Proof, s.Entries[0])
}

func (v *evidence) add(path string, p settlement.Proof, e settlement.Entry) error {
	v.sizes[e.Shard] = max(v.sizes[e.Shard], p.Head.Size)
	return v.claims.add(path, p, e)
}

// reportFiles prints what the files prove without the ledger. It returns ErrIncomplete if the export has a gap.
func (j Job) reportFiles(v *evidence, out io.Writer) (err error) {
	for _, shard := range slices.Sorted(maps.Keys(v.segments)) {
		numbers := slices.Sorted(slices.Values(v.segments[shard]))
		fmt.Fprintf(out, "%s holds %d entries of %s that verify by their own proofs; the log had at least %d\n",
			j.Export, len(numbers)*segmentSize, shard, v.sizes[shard])
		for i, number := range numbers {
			if number != uint64(i) && err == nil {
				err = fmt.Errorf("%w: its first missing file is %s.%d.json", ErrIncomplete, shard, i)
			}
		}
	}
	if e := v.receipt; e != nil {
		fmt.Fprintf(out, "the receipt for entry %d verifies by its own proof: %s\n", e.Index, outcome(e))
	}
	fmt.Fprintln(out, "not checked: that the ledger has this log; its signing keys are not secret")
	return err
}

// outcome describes the entry of a receipt.
func outcome(e *settlement.Entry) string {
	return fmt.Sprintf("payment %s is %s", e.Payment, cmp.Or(string(e.State), string(e.Kind)))
}
