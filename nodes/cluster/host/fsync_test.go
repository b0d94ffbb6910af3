package host

import (
	"errors"
	"os"
	"runtime"
	"testing"
	"time"
)

func TestAQuickFsyncCoversEveryLogAndEndsWhenTheDiskIsSlow(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	dir := t.TempDir()
	d, err := openDisk(dir, DiskFaults{})
	if err != nil {
		t.Fatal(err)
	}
	defer d.close()
	d.frugal = true
	if d.quick() {
		t.Error("a disk of unknown speed is quick")
	}
	d.meter.Start(0)
	d.meter.End(quickTime / 2)
	d.created = time.Now()
	d.faults.Slow = int64(quickTime)
	d.Log("a").Append([]byte("one"))
	d.Log("b").Append([]byte("two"))
	d.Sync()
	d.settle()
	d.complete(<-d.results)
	if !d.marker.quick || d.quick() {
		t.Errorf("quick: %t after a fast fsync, and %t after a slow one", d.marker.quick, d.quick())
	}
	synced, _, err := readMarks(dir)
	for _, stem := range []string{"a", "b"} {
		content, _ := os.ReadFile(logName(dir, stem, 1))
		if records := scan(content, salt(stem)).records; len(records) != 1 || synced[stem].size != int64(len(content)) {
			t.Errorf("log %s has %q, and the mark %v: %v", stem, records, synced[stem], errors.Join(err, d.err))
		}
	}
}
