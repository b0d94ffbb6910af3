// The server is a store with a log and a read cache. The variable BUG opens one of four narrow windows.
package main

import (
	"bufio"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"sync"
	"time"
)

const (
	logPath      = "/data/log"
	record       = "%d %d;\n"
	compactEvery = 25 // writes
)

type store struct {
	bug           string
	mu            sync.Mutex
	values, cache map[int]int
	log           *os.File
	writes        int
}

func main() {
	s := &store{bug: os.Getenv("BUG"), values: map[int]int{}, cache: map[int]int{}}
	if old, err := os.Open(logPath); err == nil {
		scan(old, func(key, value int) { s.values[key] = value })
	}
	s.compact(logPath + ".new")
	listener := must(net.Listen("tcp", ":7000"))
	for {
		conn := must(listener.Accept())
		go scan(conn, func(key, value int) {
			time.Sleep(rand.N(60 * time.Millisecond)) // stands for replication
			if value == 0 {
				fmt.Fprintln(conn, s.read(key))
			} else {
				s.write(key, value, sync.OnceFunc(func() { fmt.Fprintln(conn, value) }))
			}
		})
	}
}

func (s *store) read(key int) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	value, cached := s.cache[key]
	if !cached {
		value = s.values[key]
		if s.bug == "stale-cache" && rand.N(5) == 0 { // a write during a slow lookup does not invalidate the entry
			s.mu.Unlock()
			time.Sleep(20 * time.Microsecond)
			s.mu.Lock()
		}
		s.cache[key] = value
	}
	return value
}

func (s *store) write(key, value int, acknowledge func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.values[key] = value
	delete(s.cache, key)
	if s.bug == "ack-before-log" {
		acknowledge()
		time.Sleep(time.Millisecond)
	}
	must(fmt.Fprintf(s.log, record, key, value))
	if s.bug == "ack-before-fsync" {
		acknowledge()
	}
	must(0, s.log.Sync())
	acknowledge()
	s.writes++
	switch {
	case s.writes%compactEvery != 0:
	case s.bug == "compact-in-place":
		s.compact(logPath)
	default:
		s.compact(logPath + ".new")
	}
}

// compact writes all values to a file, which becomes the log.
func (s *store) compact(path string) {
	s.log.Close()
	s.log = must(os.Create(path))
	time.Sleep(10 * time.Millisecond) // stands for encoding a large state
	out := bufio.NewWriter(s.log)
	for key, value := range s.values {
		fmt.Fprintf(out, record, key, value)
	}
	must(0, out.Flush())
	must(0, s.log.Sync())
	if path != logPath {
		must(0, os.Rename(path, logPath))
	}
	folder := must(os.Open("/data"))
	defer folder.Close()
	must(0, folder.Sync())
}

// scan calls f for each complete record.
func scan(r io.Reader, f func(key, value int)) {
	for lines := bufio.NewScanner(r); lines.Scan(); {
		var key, value int
		if _, err := fmt.Sscanf(lines.Text(), "%d %d;", &key, &value); err == nil {
			f(key, value)
		}
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
