package host

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"sync"

	"faultlab/nodes/internal/rawio"
	"faultlab/nodes/wire"
)

const (
	lineMax       = 64 << 20            // bytes of one line
	clientLineMax = httpBodyMax + 1<<10 // bytes of a client's line, with its envelope
	unreadMax     = 64 << 20            // bytes that a reader may fall behind before it is disconnected
)

// A writer is a Line that writes to a stream. It writes in a goroutine, so that a peer that does not read blocks no caller.
type writer struct {
	to    io.WriteCloser
	mu    sync.Mutex
	wait  []byte
	over  bool
	poke  chan struct{}
	ended chan struct{} // closed when the goroutine has finished writing
}

func newWriter(to io.WriteCloser) *writer {
	w := &writer{to: to, poke: make(chan struct{}, 1), ended: make(chan struct{})}
	go w.run()
	return w
}

// Write implements Line.
func (w *writer) Write(line []byte) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.over {
		return false
	}
	if len(w.wait)+len(line) > unreadMax {
		w.over = true
		w.to.Close()
		w.nudge()
		return false
	}
	w.wait = append(w.wait, line...)
	w.nudge()
	return true
}

func (w *writer) nudge() {
	select {
	case w.poke <- struct{}{}:
	default:
	}
}

func (w *writer) run() {
	defer close(w.ended)
	var spare []byte
	to := rawio.Writer(w.to)
	for range w.poke {
		w.mu.Lock()
		out, over := w.wait, w.over
		w.wait = spare[:0]
		w.mu.Unlock()
		if len(out) > 0 {
			if _, err := to.Write(out); err != nil {
				w.end()
				return
			}
		}
		if over {
			return
		}
		if spare = out; cap(spare) > 1<<20 {
			spare = nil
		}
	}
}

// end stops accepting lines. Queued lines are still written.
func (w *writer) end() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.over = true
	w.nudge()
}

// close stops accepting lines, waits until the queued lines are written or ctx is done, and closes the stream.
func (w *writer) close(ctx context.Context) {
	w.end()
	select {
	case <-w.ended:
	case <-ctx.Done():
	}
	w.to.Close()
}

// readLines passes each valid message to the inbox, and replies to each invalid line with an error. It returns at the end of
// the input. trusts is called with each message, and reports whether the sender is the lab or routes the messages of nodes.
// Any other sender is a client, whose lines are shorter.
func readLines(from io.Reader, in Inbox, back Line, trusts func(wire.Message) bool) error {
	refuse := func(why string) {
		text, _ := json.Marshal(why)
		back.Write([]byte(`{"src":"","dest":"","body":{"type":"error","code":12,"text":` + string(text) + "}}\n"))
	}
	trusted, skipping := trusts(wire.Message{}), false
	s := bufio.NewScanner(from)
	s.Buffer(make([]byte, 1<<16), lineMax)
	s.Split(func(data []byte, atEOF bool) (int, []byte, error) {
		n, line, err := bufio.ScanLines(data, atEOF)
		if !skipping && (trusted || len(line) <= clientLineMax && (n > 0 || len(data) <= clientLineMax)) {
			return n, line, err
		}
		if !skipping {
			refuse(fmt.Sprintf("the line exceeds %d bytes", clientLineMax))
		}
		if skipping = n == 0; skipping {
			return len(data), nil, nil
		}
		return n, []byte{}, nil
	})
	for s.Scan() {
		line := bytes.TrimSpace(s.Bytes())
		if len(line) == 0 {
			continue
		}
		m, err := wire.ReadMessage(line)
		if err != nil {
			refuse(err.Error())
			continue
		}
		trusted = trusts(m)
		in.Message(m, back, trusted)
	}
	return s.Err()
}
