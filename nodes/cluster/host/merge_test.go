package host

import (
	"slices"
	"testing"

	"faultlab/nodes"
	"faultlab/nodes/wire"
)

type Joinable struct{ S string }

func (j Joinable) MergeOutgoing(next any) (any, bool) {
	s := j.S + next.(Joinable).S
	return Joinable{s}, len(s) <= 2
}

type sendRecorder struct {
	Transport
	sent []string
}

func (r *sendRecorder) Send(to nodes.ID, body []byte) {
	decoded, _ := wire.Must(Joinable{}).Decode(body)
	r.sent = append(r.sent, string(to)+decoded.(Joinable).S)
}

func TestMessagesMergePerPeerAndNeverOvertakeAnFsync(t *testing.T) {
	out := &sendRecorder{}
	h := &Host{t: out, codec: wire.Must(Joinable{}), disk: &disk{}, members: map[nodes.ID]bool{"a": true, "b": true}}
	h.call(func() {
		for _, m := range []string{"a1", "b2", "a3", "a4"} {
			env{h}.Send(nodes.ID(m[:1]), Joinable{m[1:]})
		}
		h.disk.barrier = 1
		env{h}.Send("b", Joinable{"5"})
	})
	for _, want := range [][]string{{"a13", "b2", "a4"}, {"b5"}} {
		out.sent = nil
		h.settle()
		if !slices.Equal(out.sent, want) {
			t.Errorf("after %d fsyncs: sent %v, want %v", h.disk.done, out.sent, want)
		}
		h.disk.done++
	}
}
