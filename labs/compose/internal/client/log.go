package client

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"time"
)

const (
	maxLogHalf = 1 << 20 // bytes that are kept of the start of the log, and at least of its end
	maxTail    = 6 << 10 // bytes of one process's standard error in an error message
)

// A log has the standard error of all processes, with the time and the process of each line.
type log struct {
	forward func(line string) // if it is not nil, it gets the lines, without their times, and none are kept

	mu          sync.Mutex
	began       time.Time // zero before the clock of the run starts
	first, last []byte
	dropped     int
}

func (l *log) begin() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.began = time.Now()
}

func (l *log) add(name, text string) {
	if l.forward != nil {
		for line := range strings.Lines(text) {
			l.forward(name + ": " + strings.TrimRight(line, "\r\n"))
		}
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	at := "start"
	if !l.began.IsZero() {
		at = fmt.Sprintf("%.6f", time.Since(l.began).Seconds())
	}
	for line := range strings.Lines(text) {
		to := &l.first
		if len(l.first) >= maxLogHalf {
			to = &l.last
		}
		*to = fmt.Appendf(*to, "%s %s: %s\n", at, name, strings.TrimRight(line, "\r\n"))
	}
	if len(l.last) > 2*maxLogHalf {
		kept := lastLines(l.last, maxLogHalf)
		l.dropped += len(l.last) - len(kept)
		l.last = append(l.last[:0], kept...)
	}
}

func (l *log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.dropped == 0 {
		return string(l.first) + string(l.last)
	}
	return fmt.Sprintf("%s... %d bytes were not kept\n%s", l.first, l.dropped, l.last)
}

// lastLines returns at most the last n bytes of a text, from the start of a line if there is one.
func lastLines(text []byte, n int) []byte {
	if len(text) <= n {
		return text
	}
	text = text[len(text)-n:]
	return text[bytes.IndexByte(text[:n-1], '\n')+1:]
}

// A stream is the standard error of one process.
type stream struct {
	log *log

	mu      sync.Mutex
	name    string
	partial []byte // an incomplete line
	recent  []byte
}

func (s *stream) Write(text []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.recent = append(s.recent, text...); len(s.recent) > 16*maxTail {
		s.recent = append(s.recent[:0], lastLines(s.recent, 8*maxTail)...)
	}
	s.partial = append(s.partial, text...)
	end := bytes.LastIndexByte(s.partial, '\n') + 1
	if len(s.partial)-end > maxTail {
		end = len(s.partial)
	}
	s.log.add(s.name, string(s.partial[:end]))
	s.partial = append(s.partial[:0], s.partial[end:]...)
	return len(text), nil
}

func (s *stream) flush() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.log.add(s.name, string(s.partial))
	s.partial = nil
}

func (s *stream) rename(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.name = name
}

// tail returns the last part of the standard error. If that is the stack dump of a Go program after SIGQUIT, tail
// returns the stack of the main goroutine.
func (s *stream) tail() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := bytes.LastIndex(s.recent, []byte("SIGQUIT: quit")); i >= 0 {
		for goroutine := range strings.SplitSeq(string(s.recent[i:]), "\n\n") {
			if strings.HasPrefix(goroutine, "goroutine 1 ") {
				return Shorten(goroutine, maxTail)
			}
		}
	}
	return string(lastLines(s.recent, maxTail))
}
