package consensus

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// A harness is the Env of a service with the groups A (n1, n2) and B (n3).
type harness struct {
	nodes.Env
	t       *testing.T
	service nodes.Node
	replies map[nodes.ID]any
	timers  map[string]time.Duration
	sent    uint64
}

func newHarness(t *testing.T) *harness {
	service := New(map[string][]nodes.ID{"A": {"n1", "n2"}, "B": {"n3"}})
	return &harness{t: t, service: service, replies: map[nodes.ID]any{}, timers: map[string]time.Duration{}}
}

func (h *harness) Send(to nodes.ID, body any) {
	if h.replies[to] != nil {
		h.t.Errorf("%s got a second reply: %v", to, body)
	}
	h.replies[to] = body
}

func (h *harness) After(d time.Duration, name string) { h.timers[name] = d }

func (h *harness) request(from nodes.ID, body any) nodes.ID {
	h.sent++
	id := nodes.Request(from, h.sent)
	h.service.Receive(h, nodes.Message{From: id, To: Name, Body: body})
	return id
}

func (h *harness) append(from nodes.ID, id, command string) nodes.ID {
	return h.request(from, ConsensusAppend{id, json.RawMessage(command)})
}

// want compares a reply with a JSON text without its type, with "error CODE", or with "none".
func (h *harness) want(request nodes.ID, want string) {
	h.t.Helper()
	got := "none"
	switch reply := h.replies[request].(type) {
	case nil:
	case wire.Error:
		got = fmt.Sprintf("error %d", reply.Code)
	default:
		text, _ := json.Marshal(reply)
		got = string(text)
	}
	if got != want {
		h.t.Errorf("the reply to %s is %.200s, want %s", request, got, want)
	}
}

func TestEachGroupHasItsOwnLog(t *testing.T) {
	h := newHarness(t)
	h.want(h.append("n1", "x", `{"a":1}`), `{"index":1}`)
	h.want(h.append("n2", "y", `null`), `{"index":2}`)
	h.want(h.append("n3", "x", `3`), `{"index":1}`)
	h.want(h.request("n2", ConsensusRead{1}), `{"entries":[{"id":"x","command":{"a":1}},{"id":"y","command":null}]}`)
	h.want(h.request("n1", ConsensusRead{2}), `{"entries":[{"id":"y","command":null}]}`)
	h.want(h.request("n3", ConsensusRead{1}), `{"entries":[{"id":"x","command":3}]}`)
	h.want(h.request("n4", ConsensusRead{1}), "error 1")
}

func TestARepeatedAppendAddsNothing(t *testing.T) {
	h := newHarness(t)
	h.append("n1", "x", `1`)
	waiting := h.request("n1", ConsensusRead{2})
	h.want(h.append("n2", "x", `1`), `{"index":1}`)
	h.want(h.append("n2", "x", `2`), "error 21")
	h.want(waiting, "none")
}

func TestAReadWaitsForTheNextEntryOfItsGroup(t *testing.T) {
	h := newHarness(t)
	replaced := h.request("n1", ConsensusRead{1})
	n1, n2, n3 := h.request("n1", ConsensusRead{1}), h.request("n2", ConsensusRead{1}), h.request("n3", ConsensusRead{1})
	h.want(replaced, "error 14")
	h.want(n1, "none")
	h.append("n2", "x", `1`)
	h.want(n1, `{"entries":[{"id":"x","command":1}]}`)
	h.want(n2, `{"entries":[{"id":"x","command":1}]}`)
	h.want(n3, "none")
	if h.timers["n1"] >= 0 || h.timers["n3"] != readWait {
		t.Errorf("the timers are %v, want only one for n3", h.timers)
	}
	h.service.Wake(h, "n3")
	h.want(n3, `{"entries":[]}`)
}

func TestInvalidRequestsAreRefused(t *testing.T) {
	h := newHarness(t)
	h.want(h.append("n1", "", `1`), "error 12")
	h.want(h.append("n1", strings.Repeat("x", maxID+1), `1`), "error 12")
	h.want(h.append("n1", "x", ``), "error 12")
	h.want(h.append("n1", "x", strings.Repeat("1", maxCommand+1)), "error 12")
	h.want(h.request("n1", ConsensusRead{0}), "error 12")
	h.want(h.request("n1", ConsensusRead{2}), "error 12")
	h.want(h.request("n1", ConsensusAppendOK{}), "error 10")
	h.want(h.append("n1", "x", `1`), `{"index":1}`)
}

func TestLogsAndRepliesAreBounded(t *testing.T) {
	h := newHarness(t)
	large := strings.Repeat("1", maxCommand)
	for i := 1; i < maxLog/maxCommand; i++ {
		h.want(h.append("n1", fmt.Sprint(i), large), fmt.Sprintf(`{"index":%d}`, i))
	}
	h.want(h.append("n1", "one too many", large), "error 11")
	h.want(h.append("n1", "1", large), `{"index":1}`)
	for i := range maxBatch + 1 {
		h.append("n3", fmt.Sprint(i), `1`)
	}
	for member, want := range map[nodes.ID]int{"n1": 1, "n3": maxBatch} {
		if got := len(h.replies[h.request(member, ConsensusRead{1})].(ConsensusReadOK).Entries); got != want {
			t.Errorf("%s read %d entries, want %d", member, got, want)
		}
	}
}
