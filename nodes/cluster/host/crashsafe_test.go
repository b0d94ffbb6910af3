package host

import (
	"os"
	"testing"
)

// A new generation has its name before its fsync, so a power loss can leave its snapshot without the records behind it.
func TestATornGenerationDoesNotReplaceSyncedRecords(t *testing.T) {
	b := newBench(t, "log")
	l := b.d.Log("log")
	l.Append([]byte("one"))
	l.Append([]byte("two"))
	b.d.flush()
	b.d.begin()
	b.d.complete(<-b.d.results)
	l.Snapshot(1, []byte("snapshot"))
	name, size := logName(b.dir, stemOf("log"), 2), l.(*log).size
	b.d.close()
	b.must(os.Truncate(name, size-1))
	b.open()
	defer b.d.close()
	if got, err := read(t, b.d.Log("log")); err != nil || got.String() != `"" 1 ["one" "two"]` {
		t.Errorf("got %s (%v), want both records", got, err)
	}
}
