package diagram

import (
	"fmt"
	"math/rand/v2"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

const ms = time.Millisecond

// A sample is a trace with names for some of its events.
type sample struct {
	*trace.Trace
	Options
	ids map[string]trace.ID
}

func (s *sample) add(name string, at time.Duration, kind trace.Kind, node string, e trace.Event) trace.ID {
	e.ID, e.At, e.Kind, e.Node, e.Op = trace.ID(len(s.Events)+1), at, kind, node, trace.NoOp
	s.Events = append(s.Events, e)
	if name != "" {
		s.ids[name] = e.ID
	}
	return e.ID
}

// arrive adds the receive or the drop of a send.
func (s *sample) arrive(name string, at time.Duration, kind trace.Kind, send trace.ID, detail string) trace.ID {
	return s.add(name, at, kind, s.Event(send).Peer, trace.Event{Peer: s.Event(send).Node, Cause: send, Detail: detail})
}

func (s *sample) all(names ...string) (ids []trace.ID) {
	for _, name := range names {
		ids = append(ids, s.ids[name])
	}
	return ids
}

// lostWrite returns a trace in which node c1 acknowledges a write of client c1 before an fsync, and then loses power.
// Each text that a node controls ends with the suffix.
func lostWrite(suffix string) *sample {
	type E = trace.Event
	const send, receive, drop = nodes.ActionSend, nodes.ActionReceive, nodes.ActionDrop
	client, n3 := trace.Lane("c1"), "n3"+suffix
	s := &sample{ids: map[string]trace.ID{}, Trace: &trace.Trace{
		Source: trace.Simulator, Nodes: []string{"c1", "n2", n3}, Clients: []string{"c1"}, End: 10 * time.Second,
		Notes: []string{"A note." + suffix},
		Faults: []history.Window{
			{Kind: "partition" + suffix, Start: 900 * ms, End: 1500 * ms, Cuts: []history.Link{{From: "c1", To: n3}}},
			{Kind: "power-loss", Start: 2000 * ms, End: 3000 * ms, Nodes: []string{"c1"}},
		},
	}}
	x, y := []string{"x" + suffix}, []string{"y"}
	s.add("leader", 100*ms, trace.Leader, "c1", E{Group: "G1" + suffix})
	tick := s.add("tick", 200*ms, nodes.ActionTimer, "c1", E{Name: "tick"})
	beat := s.add("beat", 200*ms, send, "c1", E{Peer: "n2", Cause: tick, Type: "Heartbeat", Routine: true})
	s.arrive("beat in", 201*ms, receive, beat, "")
	s.add("skew", 500*ms, nodes.ActionSkew, "n2", E{Detail: "2.000 s ahead" + suffix})
	put := s.add("put", 1000*ms, trace.Invoke, client, E{Type: "put", Text: "x=5" + suffix, Keys: x})
	request := s.add("request", 1000*ms, send, client, E{Peer: "c1", Cause: put, Type: "put", Text: "x=5" + suffix, Keys: x})
	in := s.arrive("request in", 1000*ms+5000, receive, request, "")
	write := s.add("write", 1000*ms+5000, nodes.ActionWrite, "c1", E{Cause: in, Name: "wal" + suffix, Text: "entry 7", Keys: x})
	entry := E{Peer: "n2", Cause: in, Type: "Append" + suffix, Text: "entry 7" + suffix, Group: "G1" + suffix, Keys: x,
		Body: `{"offset":18446744073709551615,"entries":[{"key":"x","value":"a needle, in a {body}"}],"term":2}` + suffix,
		Site: []trace.Frame{{Function: "kv.replicate" + suffix, File: "nodes/kv/leader.go", Line: 42}}}
	append2 := s.add("append", 1000*ms+5000, send, "c1", entry)
	entry.Peer, entry.Body = n3, ""
	append3 := s.add("append 3", 1000*ms+5000, send, "c1", entry)
	ack := s.add("ack", 1000*ms+5000, send, "c1", E{Peer: client, Cause: in, Type: "put_ok"})
	ackIn := s.arrive("ack in", 1000*ms+9000, receive, ack, "")
	s.add("put ok", 1000*ms+9000, trace.Return, client, E{Ref: put, Cause: ackIn, Detail: "ok"})
	s.arrive("drop", 1001*ms, drop, append3, "cut link"+suffix)
	late := s.arrive("late", 1300*ms, receive, append2, "delayed")
	copied := s.add("copy", 1300*ms, nodes.ActionWrite, "n2", E{Cause: late, Name: "wal", Keys: y})
	sync := s.add("sync", 1300*ms, nodes.ActionSync, "n2", E{Cause: late})
	held := s.add("held", 1300*ms, send, "n2", E{Peer: "c1", Cause: late, Type: "Appended", Left: 1304 * ms, Ref: sync + 3})
	s.add("other file", 1301*ms, nodes.ActionWrite, "n2", E{Name: "index"})
	s.add("synced", 1304*ms, nodes.ActionSynced, "n2", E{Cause: sync, Name: "wal", Ref: copied + 3})
	s.arrive("held in", 1305*ms, receive, held, "")
	s.arrive("twice", 1400*ms, receive, append2, "duplicate")
	s.add("log", 1600*ms, trace.Log, "c1", E{Text: "compacting" + suffix})
	s.add("file", 1700*ms, nodes.ActionFile, n3, E{Name: "tmp" + suffix, Detail: "renamed to db"})
	s.add("connection", 1750*ms, nodes.ActionConn, n3, E{Peer: "n2", Detail: "reset"})
	s.add("pause", 1800*ms, nodes.ActionPause, n3, E{})
	s.add("crash", 2000*ms, nodes.ActionCrash, "c1", E{Detail: "power loss"})
	s.add("lost", 2000*ms, nodes.ActionLost, "c1", E{Cause: write, Name: "wal", Detail: "not synced"})
	s.add("boot", 3000*ms, nodes.ActionBoot, "c1", E{})
	s.add("resume", 4000*ms, nodes.ActionResume, n3, E{})
	s.Slice = s.all("put", "request", "request in", "write", "ack", "ack in", "put ok", "crash", "lost")
	s.Lanes = []string{client, "c1"}
	s.Steps = []Step{
		{Text: "the client puts x" + suffix, Events: s.all("put"), At: 1000 * ms},
		{Text: "c1 acknowledges", Label: "early ack" + suffix, Key: true, Events: s.all("ack", "ack in"), At: 1000*ms + 5000},
		{Text: "the power fails", At: 2000 * ms},
		{Text: "the write is lost", Events: s.all("lost"), At: 2000 * ms},
		{Text: "nothing happens", At: 2500 * ms},
	}
	return s
}

// busy returns a trace of nine nodes with that many messages, four events for each, and bodies that differ. Its slice
// is one message in the middle.
func busy(messages int) *sample {
	s := &sample{ids: map[string]trace.ID{}, Trace: &trace.Trace{Source: trace.Simulator}}
	for i := range 9 {
		s.Nodes = append(s.Nodes, fmt.Sprint("n", i+1))
	}
	random := rand.New(rand.NewPCG(1, 2))
	for i := range messages {
		from := random.IntN(9)
		to := s.Nodes[(from+1+random.IntN(8))%9]
		s.End += time.Duration(400_000 + random.IntN(400_000))
		key, value := fmt.Sprint("k", random.IntN(500)), random.Uint64()
		e := trace.Event{Peer: to, Type: fmt.Sprint("Type", i%7), Text: fmt.Sprintf("entry %d: put %s", i, key), Keys: []string{key},
			Body: fmt.Sprintf(`{"type":"append","term":3,"index":%d,"commit":%d,"entries":[{"key":%q,"value":"%x"}]}`, i, i-1, key, value)}
		send := s.add("", s.End, nodes.ActionSend, s.Nodes[from], e)
		if i == messages/2 {
			s.Slice = []trace.ID{send}
		}
		if i%50 == 49 {
			s.arrive("", s.End+200_000, nodes.ActionDrop, send, "packet loss")
		} else {
			e.Cause = s.arrive("", s.End+200_000, nodes.ActionReceive, send, "")
		}
		e.Peer = ""
		write := s.add("", s.End+200_000, nodes.ActionWrite, to, e)
		s.add("", s.End+300_000, nodes.ActionSynced, to, trace.Event{Ref: write})
	}
	return s
}
