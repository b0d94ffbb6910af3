package maelstrom

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// messageCounts holds the message statistics of a "lab test" run. It is recorded as the run's last event.
type messageCounts struct {
	Clients uint64 `json:"clients"` // messages to or from a client, including init and topology
	Servers uint64 `json:"servers"` // all others: between nodes, even if they were lost, and to or from services

	// Extra has an entry for each type of reply that clients received. The value is "" if at least one such reply had
	// only the fields of the protocol. Otherwise it names a field that the protocol does not define.
	Extra map[string]string `json:"extra_fields"`
}

// countsOf returns the message counts recorded in a history, or zero counts if none were recorded.
func countsOf(h *history.History) messageCounts {
	for _, e := range slices.Backward(h.Events) {
		if counts, ok := e.Event.(messageCounts); ok {
			return counts
		}
	}
	return messageCounts{}
}

// A meter counts the messages of one run.
type meter struct {
	counts  messageCounts
	servers map[nodes.ID]bool                     // nodes are true, services false
	fields  map[string]map[string]json.RawMessage // by type of reply
}

func newMeter(t nodes.Topology, protocol []labs.Exchange) *meter {
	m := &meter{
		counts:  messageCounts{Extra: map[string]string{}},
		servers: map[nodes.ID]bool{}, fields: map[string]map[string]json.RawMessage{},
	}
	for name := range services() {
		m.servers[nodes.ID(name)] = false
	}
	for _, id := range t.IDs() {
		m.servers[id] = true
	}
	for _, e := range protocol {
		reply, fields := fieldsOf([]byte(e.Answer))
		m.fields[reply] = fields
	}
	return m
}

// tap counts one message, given as a line of a node's input or output. A message between nodes is counted when it is
// written, and not again when it is delivered.
func (m *meter) tap(_ nodes.ID, written bool, line []byte) {
	e, err := wire.ReadEnvelope(line)
	if err != nil {
		return
	}
	peer := e.Src
	if written {
		peer = e.Dest
	}
	switch node, server := m.servers[peer]; {
	case !server:
		if m.counts.Clients++; written {
			m.inspect(e.Body)
		}
	case written || !node:
		m.counts.Servers++
	}
}

// inspect looks for extra fields in a reply to a client.
func (m *meter) inspect(body []byte) {
	var head struct{ Type string }
	if json.Unmarshal(body, &head) != nil || m.fields[head.Type] == nil {
		return
	}
	if extra, seen := m.counts.Extra[head.Type]; seen && extra == "" {
		return
	}
	_, fields := fieldsOf(body)
	m.counts.Extra[head.Type] = ""
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if m.fields[head.Type][name] == nil && name != "msg_id" && name != "in_reply_to" {
			m.counts.Extra[head.Type] = name
			return
		}
	}
}

// fieldsOf returns the type and the fields of a body. Both are empty if it is not an object.
func fieldsOf(body []byte) (kind string, fields map[string]json.RawMessage) {
	if json.Unmarshal(body, &fields) != nil || json.Unmarshal(fields["type"], &kind) != nil {
		return "", nil
	}
	return kind, fields
}

// statistics computes the figures that Maelstrom reports as msgs-per-op and stable-latencies. set may be nil.
func statistics(h *history.History, set view) (s labs.Statistics) {
	counts := countsOf(h)
	s.Messages = map[string]uint64{"all": counts.Clients + counts.Servers, "clients": counts.Clients, "servers": counts.Servers}
	operations := 0
	for i := range h.Ops {
		if _, commit := h.Ops[i].In.(CommitOffsets); !commit { // in Maelstrom, a commit is a part of its poll
			operations++
		}
	}
	if operations > 0 {
		s.MessagesPerOperation = map[string]float64{}
		for class, n := range s.Messages {
			s.MessagesPerOperation[class] = float64(n) / float64(operations)
		}
	}
	if set != nil {
		s.StableLatencies = stableLatencies(elements(h, set))
	}
	return s
}

// stableLatencies returns the latency quantiles, in milliseconds, of the set elements that are stable (present in the
// last read). It returns nil if no element is stable.
func stableLatencies(all []*element) map[string]int64 {
	var ms []int64
	for _, e := range all {
		if e.stable() {
			ms = append(ms, e.latency().Milliseconds())
		}
	}
	if len(ms) == 0 {
		return nil
	}
	slices.Sort(ms)
	quantiles := map[string]int64{}
	for _, percent := range []int{0, 50, 95, 99, 100} {
		quantiles[strconv.FormatFloat(float64(percent)/100, 'g', -1, 64)] = ms[min(len(ms)-1, len(ms)*percent/100)]
	}
	return quantiles
}

// An element tracks one value that a client tried to add to a set, and the reads that did or did not return it. Each of
// its operation fields may be nil.
type element struct {
	value   JSON
	known   *history.Op // the first to return of its acknowledged add and the reads that have it
	present *history.Op // the last read to start that has it
	absent  *history.Op // the last read to start that lacks it
}

// stable reports whether the last read has the element.
func (e *element) stable() bool {
	return e.present != nil && (e.absent == nil || e.absent.Index < e.present.Index)
}

// lost reports whether the last read, or any final read, lacks the element although it started after the element was known.
func (e *element) lost() bool {
	missed := e.known != nil && e.absent != nil && e.known.Return < e.absent.Call
	return missed && (!e.stable() || e.absent.Phase == history.Final)
}

// latency returns the time from when a stable element was known to the start of the last read that lacks it.
func (e *element) latency() time.Duration {
	if e.absent == nil {
		return 0
	}
	return max(0, e.absent.Call-e.known.Return)
}

// elements returns the elements of a set in the order of their adds.
func elements(h *history.History, v view) (all []*element) {
	byValue := map[JSON]*element{}
	var reads []*history.Op
	for i := range h.Ops {
		op := &h.Ops[i]
		if _, read := op.In.(Read); read {
			if succeeded(op) {
				reads = append(reads, op)
			}
		} else if s, ok := v(op); ok {
			e := &element{value: s.Element}
			if succeeded(op) {
				e.known = op
			}
			all, byValue[e.value] = append(all, e), e
		}
	}
	open := slices.Clone(all) // those without an absent read so far
	for _, read := range slices.Backward(reads) {
		s, _ := v(read)
		has := make(map[*element]bool, len(s.All))
		for _, value := range s.All {
			e := byValue[value]
			if e == nil {
				continue
			}
			if has[e] = true; e.present == nil {
				e.present = read
			}
			if e.known == nil || read.Return < e.known.Return {
				e.known = read
			}
		}
		open = slices.DeleteFunc(open, func(e *element) bool {
			if !has[e] {
				e.absent = read
			}
			return !has[e]
		})
	}
	return all
}
