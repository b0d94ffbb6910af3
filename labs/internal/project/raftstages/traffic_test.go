package raftstages

import (
	"bytes"
	"compress/flate"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

func TestMeterMeasuresMessagesElectionsAndValues(t *testing.T) {
	tap, summary := newMeter(nodes.Topology{Members: []nodes.Member{{ID: "n1"}, {ID: "n2"}, {ID: "n3"}}})
	line := func(from, to nodes.ID, body string) []byte {
		return fmt.Appendf(nil, `{"src":%q,"dest":%q,"body":{%s}}`, from, to, body)
	}
	report := func(node nodes.ID, term int, vote, leader string) {
		tap(node, true, line(node, monitorName, fmt.Sprintf(`"type":"state","term":%d,"vote":%q,"leader":%q`, term, vote, leader)))
	}
	deliver := func(from, to nodes.ID, body string) { tap(to, false, line(from, to, body)) }

	// A message counts by its real sender and its destination.
	large := line("c1", "n2", `"entries":"`+strings.Repeat("x", headerBytes)+`"`)
	tap("n1", true, large)
	for _, to := range []nodes.ID{"n3", "n1", "c1"} {
		tap("n1", true, line("n1", to, ""))
	}

	// n1 hears n3 only in an earlier term. n2 leads without a campaign.
	report("n1", 1, "n1", "")
	deliver("n3", "n1", "")
	report("n1", 2, "n1", "")
	for _, from := range []nodes.ID{"n2", "n2", "n1", "c1"} {
		deliver(from, "n1", "")
	}
	report("n1", 2, "n1", "n1")
	report("n1", 2, "n1", "n1")
	deliver("n1", "n2", "")
	report("n2", 3, "n2", "n2")

	w, client := newListRequests(rand.New(rand.NewPCG(1, 1)), true), &labs.Client{Rand: rand.New(rand.NewPCG(1, 2))}
	var appends []ListAppend
	for len(appends) < 2 {
		request, _ := w.Next(client, history.Safety)
		if a, ok := request.Body.(ListAppend); ok {
			appends = append(appends, a)
		}
	}
	a, b := appends[0], appends[1]
	deliver("n1", "n3", fmt.Sprintf(`"entries":[%q,%q]`, a.Padding, b.Padding))

	want := Traffic{
		Messages: 2, Payload: len(large) - headerBytes, Elections: []Election{{"n1", 2, 1}, {"n2", 3, 0}},
		Values: map[string][]int{"n3": {min(a.Value, b.Value), max(a.Value, b.Value)}},
	}
	if got := summary(); !reflect.DeepEqual(got, want) || len(a.Padding) != paddingBytes {
		t.Errorf("got %+v, want %+v; the padding has %d bytes", got, want, len(a.Padding))
	}
}

func TestTheCompressedPaddingsOfARunExceedTheLimitOfADisk(t *testing.T) {
	w := newListRequests(rand.New(rand.NewPCG(1, 1)), true)
	var file bytes.Buffer
	compressor, _ := flate.NewWriter(&file, flate.BestCompression)
	for range 2 * storedBytes / paddingBytes {
		compressor.Write([]byte(w.padding(w.newValue())))
	}
	compressor.Close()
	if file.Len() <= storedBytes {
		t.Errorf("the paddings take %d bytes, and the limit is %d", file.Len(), storedBytes)
	}
}

func TestACandidateHearsTheRealSenderOfAMessage(t *testing.T) {
	type vote struct{ sender, src nodes.ID }
	for name, c := range map[string]struct {
		votes []vote
		want  int
	}{
		"two voters":            {[]vote{{"n2", "n2"}, {"n3", "n3"}}, 2},
		"sent by the candidate": {[]vote{{"n1", "n2"}, {"n1", "n3"}}, 0},
		"one voter, two names":  {[]vote{{"n2", "n2"}, {"n2", "n3"}}, 1},
		"relayed":               {[]vote{{"n2", "n3"}, {"n3", "n3"}}, 2},
	} {
		tap, summary := newMeter(nodes.Topology{Members: []nodes.Member{{ID: "n1"}, {ID: "n2"}, {ID: "n3"}}})
		const state = `{"src":"n1","dest":"monitor","body":{"type":"state","term":1,"vote":"n1","leader":%q}}`
		tap("n1", true, fmt.Appendf(nil, state, ""))
		for i, v := range c.votes {
			fields := fmt.Sprintf(`"src":%q,"dest":"n1","body":{"type":"raft_voted","msg_id":%d}`, v.src, i)
			tap(v.sender, true, fmt.Appendf(nil, `{%s}`, fields))
			tap("n1", false, fmt.Appendf(nil, `{"id":%d,%s}`, i, fields))
		}
		tap("n1", true, fmt.Appendf(nil, state, "n1"))
		if got := summary().(Traffic).Elections[0].Heard; got != c.want {
			t.Errorf("%s: n1 heard %d nodes, want %d", name, got, c.want)
		}
	}
}

// emitted is an environment that only records events.
type emitted struct {
	nodes.Env
	events []any
}

func (e *emitted) Emit(event any) { e.events = append(e.events, event) }

func TestANodeCannotReportForAnother(t *testing.T) {
	as := func(node string) []any {
		return []any{votes(node, 1, "n1"), applied(node, 1, 7), Restored{node, 1, 2}, Stored{node, 1}}
	}
	env := &emitted{}
	for _, body := range append(as("n2"), Traffic{}) {
		monitor{}.Receive(env, nodes.Message{From: nodes.Request("n1", 1), Body: body})
	}
	if !reflect.DeepEqual(env.events, as("n1")) {
		t.Errorf("the monitor recorded %+v", env.events)
	}
}
