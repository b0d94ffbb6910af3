package lakehouse

import (
	"testing"

	"faultlab/nodes"
)

// A post is an Env that records the recipients of an engine's messages.
type post struct {
	nodes.Env
	t     nodes.Topology
	asked []nodes.ID
}

func (p *post) Topology() nodes.Topology { return p.t }
func (p *post) Send(to nodes.ID, _ any)  { p.asked = append(p.asked, to) }

func world() *post {
	p := &post{}
	for _, region := range []string{"A", "B", "C"} {
		for _, name := range []string{"k", "o1", "o2", "e"} {
			p.t.Members = append(p.t.Members, nodes.Member{ID: nodes.ID(name + region), Region: region})
		}
	}
	return p
}

func TestObjectThatMismatchesItsNameCountsAsMissing(t *testing.T) {
	data := []byte("a file")
	name := NameOf(data)
	for _, good := range []int{0, 1, 2, 3} { // the number of stores that return corrupt data first
		p := world()
		e := &engine{me: p.t.Members[3], exchange: exchange{objects: map[string]*known{}, avoid: map[nodes.ID]int{}}}
		var got *known
		answered, gone := false, false
		e.fetch(p, name, func(_ nodes.Env, k *known, nowhere bool) { got, answered, gone = k, true, nowhere })
		for i := range 3 {
			if answered {
				t.Fatalf("the fetch finished after only %d corrupt replies: got %v, want no result yet", i, got)
			}
			b := Given{Name: name, Data: []byte("another file")}
			if i == good {
				b.Data = data
			}
			e.Receive(p, nodes.Message{From: p.asked[i], Body: b})
			if i == good {
				break
			}
		}
		if !answered || gone != (good == 3) || (got == nil) != gone || got != nil && string(got.data) != string(data) {
			t.Errorf("after %d corrupt replies: got object %v and nowhere = %v, want the data unless all 3 were corrupt", good, got, gone)
		}
	}
}

func TestLateReplyDoesNotReviveExpiredSnapshot(t *testing.T) {
	e := &engine{seen: map[uint64]Tip{}}
	e.learn(Tip{Number: 9, Oldest: 7})
	e.learn(Tip{Number: 5, Oldest: 4}) // an older reply that arrives late
	if _, kept := e.seen[5]; kept || len(e.seen) != 1 || e.oldest != 7 {
		t.Errorf("got cached snapshots %v and oldest snapshot %d, want only snapshot 9 and oldest 7", e.seen, e.oldest)
	}
}

func TestCommitFromOldLogMatchesAnyRetry(t *testing.T) {
	c := newCatalog("")
	c.Do(nil, Begin{ID: "open"})
	c.Done["done"] = 1
	if got := c.Do(nil, Begin{"done", 7}); got != (Committed{1}) || len(c.Digests) > 0 {
		t.Errorf("retry: got reply %v and digests %v, want snapshot 1 and no digests", got, c.Digests)
	}
}
