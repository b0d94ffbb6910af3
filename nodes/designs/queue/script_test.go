package queue

import (
	"fmt"
	"testing"

	"faultlab/nodes"
	"faultlab/nodes/nodestest"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

// The scripts are the queue's specification. They show each request that reaches a group's leader, and each state
// change there. They hide Raft messages and leader discovery.
//
// Region A has groups A1 to A4, led by a1, a2, a3 and a1. A keyspace has 65536 hashes, and at first a shard for each
// quarter: A/0000-3fff in A1, and so on. TestScriptKeysMapToExpectedShards says which key
// lies where.
func TestScripts(t *testing.T) {
	s := System()
	begin := s.New
	s.New = func(bug string) nodes.Node {
		n := told{begin(bug).(*replicated.Node)}
		return &nodestest.Teller{Node: n, Prefix: "queue: ", Words: n.words, Follows: n.follows, Many: many, State: n.state, Seen: atFirst()}
	}
	s.Bodies = append(s.Bodies, Fill{})
	nodestest.Run(t, s, "testdata")
}

// Fill requests many sends to one key, each from its own producer, so that the shard's Raft log is compacted.
type Fill struct {
	Home string `json:"home"`
	Key  string `json:"key"`
	N    uint64 `json:"n"`
}

func many(body any) (list []any) {
	if f, ok := body.(Fill); ok {
		for i := range f.N {
			list = append(list, Send{f.Home, f.Key, "filler", i + 1, []string{"f"}})
		}
	}
	return list
}

// atFirst is the initial state of every cluster, which scripts do not print.
func atFirst() map[string]string {
	seen := map[string]string{}
	for _, region := range []string{"A", "B", "C"} {
		for i, s := range First(region) {
			seen[fmt.Sprintf("%s%d has %s", region, i+1, s)] = "live"
		}
	}
	return seen
}

// told wraps a node and prints its actions in the script's output.
type told struct{ *replicated.Node }

func (n told) machines() []*machine { return n.Beside().(*node).machines() }

// words describes a request to a leader.
func (n told) words(body any) string {
	if r, ok := body.(replicated.Relay); ok && n.Leads(r.Group) {
		if words := wordsOf(n.Request(r)); words != "" {
			return fmt.Sprintf("at %s %s", r.Group, words)
		}
	}
	return ""
}

// state returns the state of the groups that this node leads.
func (n told) state() map[string]string {
	now := map[string]string{}
	for _, m := range n.machines() {
		if m.lead == nil {
			continue
		}
		for _, s := range m.list {
			says := "live"
			switch {
			case s.Sealed:
				says = fmt.Sprintf("sealed at %d", s.end())
				for _, c := range s.Children {
					says += fmt.Sprintf(", then %s in %d", c.Shard, c.Number)
				}
			case s.Merging != nil:
				says = fmt.Sprintf("to become %s with %s in %d", s.Merging.Child, s.Merging.Right.Shard, s.Merging.Right.Number)
			case m.regime(s.home).Region != m.Region && s.end() == 0 && s.Epoch == 1:
				continue
			case m.regime(s.home).Region != m.Region:
				says = fmt.Sprintf("a copy to %d", s.end())
			}
			if r := m.regime(s.home); s.Sealed && r.Region != m.Region {
				says = "a copy " + says
			}
			now[m.Name+" has "+s.Shard.String()] = says
		}
		for i, t := range m.tails {
			now[fmt.Sprintf("%s keeps as tail %d", m.Name, i+1)] = fmt.Sprintf("%s from %d to %d", t.Shard, t.Lines.at(0).Seq, t.Lines.at(t.Lines.len-1).Seq)
		}
	}
	return now
}

// follows says whether a message makes a follower of a group apply what its leader has applied.
func (n told) follows(body any) bool {
	r, ok := body.(raftlog.Raft)
	return ok && n.State(r.Group) != nil && !n.Leads(r.Group)
}

// wordsOf describes a request to a leader, or returns "" if scripts should hide the request.
func wordsOf(body any) string {
	switch b := body.(type) {
	case Send:
		return fmt.Sprintf("send %s/%d", b.Producer, b.Number)
	case Poll:
		return fmt.Sprintf("poll %s for %s", b.Shard, b.Group)
	case Commit:
		return fmt.Sprintf("commit %s up to %d for %s", b.Shard, b.Seq, b.Group)
	case confirmPassed:
		return fmt.Sprintf("has %s passed %d in %s?", b.Producer, b.Number, b.Shard)
	case Finish:
		return fmt.Sprintf("has %s finished %s?", b.Consumer, b.Shard)
	case SealRight:
		return fmt.Sprintf("seal %s, which becomes %s with %s", b.Right, b.Child.Shard, b.Left.Shard)
	case Adopt:
		return fmt.Sprintf("adopt %s, since %s is sealed", b.Child, decode(b.Entry).(*adopt).From)
	}
	return ""
}

func TestScriptKeysMapToExpectedShards(t *testing.T) {
	for key, want := range map[string]uint16{
		"cat": 0x0c14, "gnu": 0x1aba, "yak": 0x2175, "emu": 0x36bf, "hen": 0x4d1d, "koi": 0x6a35, "owl": 0xbf42, "ant": 0xe915,
	} {
		if got := HashOf(key); got != want {
			t.Errorf("%s lies at %04x, not %04x", key, got, want)
		}
	}
}
