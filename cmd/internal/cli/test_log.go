package cli

import (
	"bytes"
	"fmt"
	"io"
	"time"

	"faultlab/cmd/internal/escape"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// A testLog selects the logs that "lab test" prints during a test: the nodes' standard error, sent messages and
// received messages.
type testLog struct{ stderr, send, recv bool }

// attach returns the spec with observers that print to w.
func (l testLog) attach(spec nodes.Spec, w io.Writer) nodes.Spec {
	if l.stderr && spec.Observer != nil {
		spec.Observer = stderrPrinter{spec.Observer, w}
	}
	tap := spec.Tap
	if tap == nil || !l.send && !l.recv {
		return spec
	}
	spec.Tap = func(node nodes.ID, written bool, line []byte) {
		tap(node, written, line)
		e, err := wire.ReadEnvelope(line)
		if err != nil {
			return
		}
		peer := e.Src
		if written {
			peer = e.Dest
		}
		// A message between two nodes is observed at both the sender and the receiver. Any other message is observed
		// once, and is never lost.
		_, twice := spec.Topology.Member(peer)
		text := escape.Line(string(bytes.TrimSpace(line)))
		if l.send && (written || !twice) {
			fmt.Fprintln(w, "send", text)
		}
		if l.recv && (!written || !twice) {
			fmt.Fprintln(w, "recv", text)
		}
	}
	return spec
}

// A stderrPrinter prints the log lines of nodes, and passes them on.
type stderrPrinter struct {
	nodes.Observer
	w io.Writer
}

func (p stderrPrinter) Log(at time.Duration, node nodes.ID, line string) {
	fmt.Fprintf(p.w, "%s: %s\n", node, escape.Line(line))
	p.Observer.Log(at, node, line)
}
