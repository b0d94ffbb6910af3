package host

import (
	"io"
	"path/filepath"
	"strings"
	"testing"
)

// drafting returns a disk whose log "a" has four records, and a draft that replaces two. The third record is written
// while the draft's goroutine runs, and the fourth afterwards.
func drafting(t *testing.T, snapshot string) (*bench, *log) {
	b := newBench(t, "a")
	b.append("a", "1")
	b.append("a", "2")
	l, proceed := b.d.Log("a").(*log), make(chan struct{})
	l.PrepareSnapshot(2, func(w io.Writer) {
		<-proceed
		io.WriteString(w, snapshot)
	})
	b.append("a", "3")
	b.sync()
	if l.SnapshotPrepared() {
		t.Error("the snapshot is prepared before it is written")
	}
	close(proceed)
	<-l.draft.done
	b.append("a", "4")
	b.check()
	return b, l
}

func TestCommittedDraftKeepsLaterRecords(t *testing.T) {
	snapshot := strings.Repeat("x", draftSyncBytes) + "end"
	b, l := drafting(t, snapshot)
	l.CommitSnapshot()
	w := &b.plans["a"].written
	*w = version{[]byte(snapshot), 3, w.records[2:]}
	b.append("a", "5")
	b.check()
	if got := string(l.ReadSnapshot(draftSyncBytes-1, 4)); got != "xend" {
		t.Errorf("the snapshot ends with %q", got)
	}
	b.snapshot("a", 3, "next")
	b.kill()
	b.open()
	b.check()
	b.kill()
}

func TestPowerLossUndoesUnsyncedDraft(t *testing.T) {
	b, l := drafting(t, "draft")
	l.CommitSnapshot()
	b.kill()
	b.must(Tear(b.dir, 1))
	b.open()
	b.lose()
	b.kill()
}

func TestDiscardedDraftLeavesNoFile(t *testing.T) {
	for _, replaced := range []bool{false, true} {
		b, _ := drafting(t, "draft")
		if replaced {
			b.snapshot("a", 4, "other")
		}
		b.kill()
		if left, _ := filepath.Glob(filepath.Join(b.dir, "*"+tmpSuffix)); left != nil {
			t.Errorf("files remain: %v", left)
		}
		b.open()
		b.check()
		b.kill()
	}
}

func TestPanicInDraftCrashesNode(t *testing.T) {
	b := newBench(t, "a")
	defer b.kill()
	defer func() {
		if c := crashed(recover()); !strings.Contains(c.What, "violated") {
			t.Errorf("the crash is %q", c.What)
		}
	}()
	l := b.d.Log("a").(*log)
	l.PrepareSnapshot(0, func(io.Writer) { panic("violated") })
	l.CommitSnapshot()
}
