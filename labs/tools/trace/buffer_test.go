package trace

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

type ping struct {
	N int `json:"n"`
}

var pingSystem = nodes.System{Name: "ping", Bodies: []any{ping{}}}

// carry records a message that takes a nanosecond.
func carry(b *Buffer, at time.Duration, from, to nodes.ID, body string) {
	id := b.Record(nodes.Action{At: at, Kind: nodes.ActionSend, Node: from, Peer: to, Body: wire.RawBody(body)})
	b.Record(nodes.Action{At: at + 1, Kind: nodes.ActionReceive, Node: to, Peer: from, Cause: id})
}

// outline returns a line for each event.
func outline(t *Trace) (lines []string) {
	for _, e := range t.Events {
		line := fmt.Sprintf("%d %s %s %s %s", e.At, e.Node, e.Kind, e.Type, e.Detail)
		if e.Cause != 0 {
			line += fmt.Sprint(" <", e.Cause)
		}
		lines = append(lines, strings.Join(strings.Fields(line), " "))
	}
	return lines
}

func wantOutline(t *testing.T, got *Trace, want string) {
	t.Helper()
	if text := strings.Join(outline(got), "\n"); text != strings.ReplaceAll(strings.TrimSpace(want), "\t", "") {
		t.Errorf("got\n%s\nwant%s", text, want)
	}
}

// forwarded returns the trace of a request that n1 forwards to n2.
func forwarded() *Trace {
	b := NewBuffer()
	b.Record(nodes.Action{At: 900, Kind: nodes.ActionBoot, Node: "n1"})
	b.Begin()
	carry(b, 10, "c1:1", "n1", `{"type":"ping"}`)
	carry(b, 20, "n1", "n2", `{"type":"ask","msg_id":5}`)
	carry(b, 30, "n1", "n2", `{"type":"other","msg_id":6}`)
	carry(b, 40, "n2", "n1", `{"type":"ask_ok","in_reply_to":5}`)
	carry(b, 50, "n1", "c1:1", `{"type":"ping","in_reply_to":1}`)
	b.Record(nodes.Action{At: 35, Kind: Log, Node: "n2", Body: "a line that is reported late"})
	op := history.Op{Client: "c1.2", Node: "n1", In: ping{1}, Out: ping{2}, Call: 10, Return: 51, Outcome: history.OK}
	return b.Finish(pingSystem, false, &history.History{Ops: []history.Op{op}, End: 60})
}

func TestTheCauseOfAReplyIsItsRequest(t *testing.T) {
	wantOutline(t, forwarded(), `
		0 n1 boot
		10 client:c1 invoke ping
		10 client:c1 send ping <2
		11 n1 receive <3
		20 n1 send ask <4
		21 n2 receive <5
		30 n1 send other <4
		31 n2 receive <7
		35 n2 log <8
		40 n2 send ask_ok <6
		41 n1 receive <10
		50 n1 send ping <4
		51 client:c1 receive <12
		51 client:c1 return ping ok <13`)
}

func TestAFullBufferKeepsTheStartTheEndAndOtherClasses(t *testing.T) {
	b := NewBuffer()
	b.peers.limit = 1001 // so that the ring separates a send from its receive
	for i := range time.Duration(5000) {
		carry(b, i*time.Millisecond, "n1", "n2", fmt.Sprintf(`{"type":"beat","n":%d}`, i))
		if i == 2500 {
			b.Record(nodes.Action{At: i * time.Millisecond, Kind: nodes.ActionCrash, Node: "n3"})
			b.Record(nodes.Action{At: i * time.Millisecond, Kind: Log, Node: "n1", Body: "n3 is gone"})
		}
	}
	got := b.Finish(pingSystem, false, &history.History{})
	for _, text := range []string{"n 0", "n 374", "n3 is gone", "n 4875", "n 4999"} {
		if !slices.ContainsFunc(got.Events, func(e Event) bool { return e.Text == text }) {
			t.Errorf("%q is missing", text)
		}
	}
	if len(got.Events) != 1002 || len(got.Notes) != 1 || !strings.Contains(got.Notes[0], "between nodes from 0.374 s to 4.874 s") {
		t.Errorf("%d events, notes %q", len(got.Events), got.Notes)
	}
	if _, err := Read(bytes.NewReader(written(t, got)), 0); err != nil {
		t.Error(err)
	}
}

func TestABufferShortensBodiesBeforeItDropsEvents(t *testing.T) {
	b := NewBuffer()
	b.bytes = wholeBytes - 1
	body := `{"data":"` + strings.Repeat("x", 1<<20) + `","type":"big"}`
	carry(b, 0, "n1", "n2", body)
	carry(b, time.Second, "n1", "n2", body)
	got := b.Finish(pingSystem, false, &history.History{})
	first, second := got.Events[0], got.Events[2]
	if len(first.Body) < MaxBody/2 || len(second.Body) > shortBody || first.Type != "big" || second.Type != "big" {
		t.Errorf("%s of %d bytes, %s of %d bytes", first.Type, len(first.Body), second.Type, len(second.Body))
	}
	if len(got.Notes) != 1 || !strings.Contains(got.Notes[0], "cut to 256 bytes") {
		t.Errorf("notes %q", got.Notes)
	}
}

func TestMessagesOfOwnNodesAreDescribedByTheSystem(t *testing.T) {
	system := pingSystem
	system.Describe = func(v any) (nodes.Description, bool) {
		p, ok := v.(ping)
		return nodes.Description{Type: "Ping", Text: fmt.Sprint("number ", p.N)}, ok
	}
	for own, want := range map[bool]string{true: "number 4", false: "n 4"} {
		b := NewBuffer()
		carry(b, 0, "n1", "n2", `{"type":"ping","n":4}`)
		if got := b.Finish(system, own, &history.History{}).Events[0].Text; got != want {
			t.Errorf("own %t: got %q, want %q", own, got, want)
		}
	}
}

const typicalBody = `{"type":"append_entries","term":3,"prev_index":57,"entries":[{"key":"k4","value":5202}],"commit":56,"msg_id":912}`

// BenchmarkBufferRecord measures what one message, with its send and its receive, costs the cluster's loop.
func BenchmarkBufferRecord(b *testing.B) {
	buffer := NewBuffer()
	b.ReportAllocs()
	for b.Loop() {
		carry(buffer, 0, "n1", "n2", typicalBody)
	}
}

// BenchmarkBufferSave measures describing and writing 50,000 messages, which fill their quota.
func BenchmarkBufferSave(b *testing.B) {
	for b.Loop() {
		buffer := NewBuffer()
		for i := range time.Duration(50_000) {
			carry(buffer, i, "n1", "n2", typicalBody)
		}
		if err := buffer.Finish(pingSystem, false, &history.History{}).Write(io.Discard); err != nil {
			b.Fatal(err)
		}
	}
}
