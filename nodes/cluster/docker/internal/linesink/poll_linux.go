package linesink

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

const (
	pollEvery = 10 * time.Millisecond
	// linger is how long a file is still read after [Poll] has unlinked it, even if it has no writer: a program may be
	// about to open the file.
	linger = time.Second
)

// Poll makes a sink of the ordinary folder dir. It opens and unlinks each file that appears, so the next program that opens
// the name gets a new file. Two programs that open one name between two polls may overwrite each other's lines.
func Poll(dir string, emit func(line []byte)) (Sink, error) {
	if _, err := os.ReadDir(dir); err != nil {
		return nil, err
	}
	p := &polled{dir: dir, emit: emit, stop: make(chan struct{})}
	p.polling.Go(func() {
		for tick := time.Tick(pollEvery); ; p.Flush() {
			select {
			case <-tick:
			case <-p.stop:
				return
			}
		}
	})
	return p, nil
}

type polled struct {
	dir     string
	emit    func([]byte)
	stop    chan struct{}
	polling sync.WaitGroup

	mu    sync.Mutex
	files []*taken
}

// A taken is a file that [Poll] has opened and unlinked, and is still reading.
type taken struct {
	*os.File
	at    time.Time
	lines splitter
}

func (p *polled) Flush() {
	p.mu.Lock()
	defer p.mu.Unlock()
	entries, _ := os.ReadDir(p.dir) // the next poll tries again
	for _, entry := range entries {
		if !entry.Type().IsRegular() {
			continue
		}
		path := filepath.Join(p.dir, entry.Name())
		if f, err := os.OpenFile(path, os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0); err == nil {
			os.Remove(path)
			f.Chown(os.Geteuid(), -1) // only the owner may take a lease
			p.files = append(p.files, &taken{File: f, at: time.Now(), lines: splitter{emit: p.emit}})
		}
	}
	p.files = slices.DeleteFunc(p.files, func(f *taken) bool {
		last := time.Since(f.at) > linger && !f.hasWriter()
		if io.Copy(&f.lines, f); last {
			f.close()
		}
		return last
	})
}

// hasWriter reports whether a program may have the file open for writing. Linux grants a read lease only if the file
// has no writer.
func (f *taken) hasWriter() bool {
	_, err := unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_RDLCK)
	return err != nil
}

func (f *taken) close() {
	f.lines.end()
	f.Close()
}

func (p *polled) Close() error {
	close(p.stop)
	p.polling.Wait()
	p.Flush()
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, f := range p.files {
		f.close()
	}
	p.files = nil
	return nil
}
