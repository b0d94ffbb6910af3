package host

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestDiskWithManyLogsKeepsFewFilesOpen(t *testing.T) {
	var names []string
	for i := range openedMax + 20 {
		names = append(names, fmt.Sprint("log", i))
	}
	b := newBench(t, names...)
	for round := range uint64(2) {
		for _, name := range names {
			b.append(name, "replaced")
			b.snapshot(name, 2*round+1, "snapshot")
			b.append(name, "kept")
		}
		b.sync()
		b.check()
		open := 0
		for _, l := range b.d.logs {
			if l.file != nil {
				open++
			}
		}
		if open > openedMax {
			t.Errorf("%d files are open", open)
		}
		b.lose()
	}
}

func TestMarkerRecordsChangesAmongMoreMarksThanOneStripeHolds(t *testing.T) {
	b, dir, want := &bench{t: t}, t.TempDir(), marks{}
	stem := func(i int) string { return fmt.Sprintf("%0*d", stemMax, i) }
	for i := range markSlot / stemMax {
		want[stem(i)] = mark{1, 0, -1}
	}
	w, err := openMarker(dir, maps.Clone(want), 0)
	b.must(err)
	defer w.file.Close()
	for round := range 12 {
		got, number, err := readMarks(dir)
		if err != nil || number != uint64(round) || !maps.Equal(got, want) {
			t.Fatalf("after %d writes, slot %d has other marks: %v", round, number, err)
		}
		changed := marks{}
		for i := range recentMax / 4 {
			changed[stem(round*recentMax/5+i)] = mark{2, 1 << (3 * round), -1}
		}
		maps.Copy(want, changed)
		b.must(w.write(changed))
	}
}

func TestVerifyFindsDamageInLargeLog(t *testing.T) {
	b := newBench(t, "log")
	b.append("log", "replaced")
	b.snapshot("log", 1, strings.Repeat("s", verifyInlineMax))
	b.append("log", "kept")
	l := b.d.logs["log"]
	verify := func() error {
		for ; ; time.Sleep(time.Millisecond) {
			if done, err := l.Verify(); done {
				return err
			}
		}
	}
	b.must(verify())
	_, err := l.file.WriteAt([]byte("?"), l.size-1)
	b.must(err)
	if err := verify(); !errors.Is(err, ErrDamaged) {
		t.Errorf("got %v, want ErrDamaged", err)
	}
}

func TestLongSyncMarksAreSyncedBeforeOtherSlotIsWritten(t *testing.T) {
	b := newBench(t, "a")
	defer b.d.close()
	for i := range 200 {
		b.d.Log(fmt.Sprint(i)).Append(nil)
	}
	b.sync()
	b.d.marker.file.Close() // the error then names the first operation on the file
	b.append("a", "x")
	b.d.Sync()
	b.d.settle()
	b.d.complete(<-b.d.results)
	if err, ok := errors.AsType[*os.PathError](b.d.err); !ok || err.Op != "sync" {
		t.Errorf("the disk reports %v", b.d.err)
	}
}

func TestSyncMarksSurviveLossOfFileGrowth(t *testing.T) {
	b := newBench(t, "a")
	name := filepath.Join(b.dir, markName)
	durable, err := os.Stat(name)
	b.must(err)
	for range 2 { // the second write overwrites the first slot with longer marks
		b.append("a", "x")
		b.sync()
	}
	b.kill()
	b.must(os.Truncate(name, durable.Size()))
	b.open()
	b.check()
	b.kill()
}
