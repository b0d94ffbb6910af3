package settlement

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/checker/merkle"
	s "faultlab/nodes/designs/settlement"
)

// agedLog returns three full segments of EU1, whose last entry is younger than the others by age.
func agedLog(age time.Duration) []ledger.Entry {
	entries := slices.Repeat([]ledger.Entry{{Shard: "EU1", Kind: "planted"}}, 3*s.SegmentSize)
	entries[len(entries)-1].Time = int64(age)
	return entries
}

func TestShardMustCompactNeitherEarlyNorLate(t *testing.T) {
	j, _ := factsOf(t, nil)
	period := j.tuning.RetentionPeriod
	for _, c := range []struct {
		name        string
		age         time.Duration
		base        uint64 // 0 if there is no compaction
		reason, why string
	}{
		{"on time", period, s.SegmentSize, s.RetentionEnded, ""},
		{"early", period - 1, s.SegmentSize, s.RetentionEnded, "compacted entry 255 by itself"},
		{"early on request", 0, s.SegmentSize, "", ""},
		{"a kept segment", period, 2 * s.SegmentSize, s.RetentionEnded, "must keep 2 full segments"},
		{"not yet due", period * 5 / 4, 0, "", ""},
		{"overdue", period*5/4 + 1, 0, "", "was never compacted"},
		{"due and compacted", 2 * period, s.SegmentSize, s.RetentionEnded, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			entries := agedLog(c.age)
			head := sawSize(time.Minute-compactWithin-c.age, "EU1", len(entries))
			if c.base > 0 {
				entries = append(entries, ledger.Entry{Shard: "EU1", Kind: "compacted", Time: int64(c.age), Size: c.base, Why: c.reason})
			}
			end := roundTrip(time.Minute, s.GetEntries{}, s.Entries{Shard: "EU1", First: uint64(len(entries))})
			end.Phase = history.Final
			j, f := factsOf(t, []history.Op{head, end}, entries...)
			judged(t, j.retained(f), c.why)
		})
	}
}

func TestSetNeedsRetentionJudgedOnlyIfCompactionWasDue(t *testing.T) {
	for age, due := range map[time.Duration]bool{time.Second: false, time.Hour: true} {
		j, f := factsOf(t, []history.Op{sawSize(0, "EU1", 3*s.SegmentSize)}, agedLog(age)...)
		f.h.End = age
		r := j.retained(f)
		if r.Verdict != history.NotJudged || r.Inapplicable == due {
			t.Errorf("with a segment of age %s, L28 is %v and inapplicable: %v", age, r.Verdict, r.Inapplicable)
		}
	}
}

func TestReceiptForCompactedEntryMustVerify(t *testing.T) {
	entry, sibling := s.Entry{Shard: "EU1", Kind: s.KindAccepted}, merkle.Leaf([]byte("sibling"))
	var tree merkle.Builder
	tree.Add(leafOf(&entry))
	tree.Add(sibling)
	head := s.Head{Shard: "EU1", Size: 2, Root: s.Hash(tree.Root()), Node: "l1"}
	for _, c := range []struct {
		name string
		at   time.Duration
		out  any
		why  string
	}{
		{"valid proof", time.Minute, s.Proof{Head: head, Path: []s.Hash{s.Hash(sibling)}}, ""},
		{"placeholder in the proof", time.Minute, s.Proof{Head: head, Path: []s.Hash{{7}}}, "does not verify"},
		{"refused", time.Minute, s.Refused{}, "refused to prove"},
		{"refused while recovering", time.Second, s.Refused{}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			ops := []history.Op{
				roundTrip(0, s.GetReceipt{}, s.Receipt{Entry: entry, Head: head}), roundTrip(c.at, s.GetProof{Shard: "EU1"}, c.out),
			}
			j, f := factsOf(t, ops, append(agedLog(0), ledger.Entry{Shard: "EU1", Kind: "compacted", Size: s.SegmentSize})...)
			judged(t, j.retained(f), c.why)
		})
	}
}

func TestAuditedShardMustCompactExactlyTheExportedEntries(t *testing.T) {
	for _, c := range []struct {
		exported uint64
		compacts bool
		why      string
	}{
		{s.SegmentSize, true, ""},
		{s.SegmentSize - 1, true, "only those below 255 were exported"},
		{s.SegmentSize - 1, false, ""},
		{s.SegmentSize, false, "was never compacted"},
	} {
		entries := agedLog(0)
		entries[0] = ledger.Entry{Shard: "EU1", Kind: "ruled", Region: "EU", Size: 1}
		ops := []history.Op{
			roundTrip(0, s.SetRules{Rules: s.Rules{Region: "EU", Version: 1, Audited: true}}, nil),
			sawSize(0, "EU1", len(entries)),
			roundTrip(0, s.ConfirmExport{Shard: "EU1", Size: c.exported}, s.Done{}),
		}
		if c.compacts {
			entries = append(entries, ledger.Entry{Shard: "EU1", Kind: "compacted", Size: s.SegmentSize})
		}
		end := roundTrip(time.Minute, s.GetEntries{}, s.Entries{Shard: "EU1", First: uint64(len(entries))})
		end.Phase = history.Final
		j, f := factsOf(t, append(ops, end), entries...)
		judged(t, j.retained(f), c.why)
	}
}
