package host

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"faultlab/nodes"
	"faultlab/nodes/internal/rawio"
	"faultlab/nodes/wire"
)

// ErrNoInput stops a host on stdio when its input ends.
var ErrNoInput = errors.New("host: the input has ended")

// stdio is a transport that only reads and writes lines. The parent process routes them between nodes, as Maelstrom does.
type stdio struct {
	in   io.Reader
	out  *writer
	self atomic.Value // nodes.ID
}

// NewStdio returns a transport that reads lines from in and writes lines to out.
func NewStdio(in io.Reader, out io.WriteCloser) Transport { return &stdio{in: in, out: newWriter(out)} }

func (t *stdio) Open(in Inbox, fail func(error)) {
	go func() {
		err := readLines(rawio.Reader(t.in), in, t.out, func(wire.Message) bool { return true })
		if err == nil {
			err = ErrNoInput
		} else {
			err = fmt.Errorf("host: read: %w", err)
		}
		fail(err)
	}()
}

func (t *stdio) Join(g Group) error {
	t.self.Store(g.Self)
	return nil
}

func (t *stdio) Send(to nodes.ID, body []byte) {
	self, _ := t.self.Load().(nodes.ID)
	line, err := wire.To(self, to, body).Append(nil)
	if err != nil {
		panic(err) // our codec made the body
	}
	t.out.Write(line)
}

func (t *stdio) Harm(list []Harm) error {
	if len(list) > 0 {
		return errors.New("host: a node on stdio cannot inject message faults; " +
			"the program that routes its lines must inject them")
	}
	return nil
}

func (t *stdio) Close(ctx context.Context) { t.out.close(ctx) }
