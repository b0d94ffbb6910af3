package replicated

import (
	"reflect"
	"testing"

	"faultlab/nodes"
)

type put struct {
	Once
	Values []int
}

type putCounter struct{ Puts int }

func (c *putCounter) Do(nodes.Env, any) any { c.Puts++; return Done{} }
func (c *putCounter) Read(any) (any, bool)  { return nil, false }

// counterMember returns a replica without a log. Design.Group routes every request to the given group.
func counterMember(group string) *member {
	d := &Design{New: func(string, Group) State { return &putCounter{} }, Group: func(any) string { return group }}
	m := &member{n: newNode(d, newVocabulary([]any{put{}, Done{}, Refused{}}), "")}
	m.clear()
	return m
}

func (m *member) put(values []int) any {
	return m.n.words.open(m.do(Mute{}, put{Once{"s", 1}, values}))
}

func TestSnapshotWithoutDigestsAgreesWithReplayedLog(t *testing.T) {
	replayed, restored := counterMember("A"), counterMember("A")
	replayed.put(nil)
	restored.Restore(1, marshal(map[string]any{"State": replayed.state, "Sessions": replayed.sessions}))
	for _, m := range []*member{replayed, restored} {
		m.put([]int{1})
		if got := m.put([]int{}); got != (Done{}) {
			t.Errorf("a retry got %#v", got)
		}
	}
	if replayed.sum() != restored.sum() {
		t.Error("the checksums differ")
	}
}

func TestRetryOfInternalRequestMayDiffer(t *testing.T) {
	m := counterMember("")
	m.put([]int{1})
	if got := m.put([]int{2}); got != (Done{}) {
		t.Errorf("a retry got %#v", got)
	}
}

func TestEveryEncodedBodyDecodes(t *testing.T) {
	type body struct {
		Text string
		List []bool
		Map  map[int]bool
		Next *body
	}
	want := body{Text: "\xc3", List: make([]bool, 1<<17+1), Map: map[int]bool{}}
	for i := range want.List {
		want.Map[i] = true
	}
	for range 100 {
		want.Next = &body{Next: want.Next}
	}
	words := newVocabulary([]any{body{}})
	if !reflect.DeepEqual(words.decode(words.encode(want)), want) {
		t.Error("the body changed")
	}
}
