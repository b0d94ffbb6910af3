package cdn

import (
	"strings"
	"testing"

	"faultlab/nodes"
)

// replyRecorder is an environment that records the messages that a node sends.
type replyRecorder struct {
	nodes.Env
	sent []any
}

func (r *replyRecorder) Send(_ nodes.ID, body any) { r.sent = append(r.sent, body) }
func (*replyRecorder) Reached(string)              {}

func TestStaleReplyDoesNotMixVersions(t *testing.T) {
	for second, want := range map[int]int{1: 1, 2: 0} { // the number of replies, by the version of the second chunk
		c := &cache{store: &store{memory: newFIFO("", ClusterDisk), disk: newFIFO("", ClusterDisk)}}
		j := &job{Get: Get{Name: "film"}, to: MostSize}
		for n, version := range []int{1, second} {
			header := Header{Version: version, Size: 2 * PartSize}
			c.store.put(j.want(n), &Part{Want: j.want(n), Header: header, Body: strings.Repeat("x", PartSize)})
		}
		env := &replyRecorder{}
		if served := c.fromStale(env, j); served != (want == 1) || len(env.sent) != want {
			t.Errorf("versions 1 and %d: got served = %t with %d replies, want %d replies",
				second, served, len(env.sent), want)
		}
	}
}
