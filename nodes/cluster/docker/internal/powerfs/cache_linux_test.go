package powerfs

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

// If a read drops the cached page of a write that the file system has not served yet, the kernel caches the old data
// again. It may then return that data after the write has completed.
func TestAReadKeepsTheCachedPageOfAWriteInProgress(t *testing.T) {
	f, dir := mounted(t)
	file, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	write := func(text string) {
		if _, err := file.WriteAt([]byte(text), 0); err != nil {
			t.Error(err)
		}
	}
	read := func() string {
		data := make([]byte, 3)
		if _, err := file.ReadAt(data, 0); err != nil {
			t.Error(err)
		}
		return string(data)
	}
	write("one")
	read()
	time.Sleep(20 * time.Millisecond)
	write("two") // changes the modification time

	f.disk.mu.Lock() // holds the next write, which the kernel has already copied to the cached page
	done := make(chan struct{})
	go func() {
		defer close(done)
		write("new")
	}()
	got := ""
	for end := time.Now().Add(10 * time.Second); got != "new" && time.Now().Before(end); got = read() {
		time.Sleep(50 * time.Millisecond)
	}
	f.disk.mu.Unlock()
	<-done
	if got != "new" {
		t.Errorf("the cached page has %q", got)
	}
}
