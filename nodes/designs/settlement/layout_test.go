package settlement

import (
	"fmt"
	"strings"
	"testing"

	"faultlab/nodes"
)

func TestDedicatedNodesStoreOnlyTheirShard(t *testing.T) {
	for members, want := range map[string]string{
		"l1 l2 l3 router":               "[l1 l2 l3] [l2 l3 l1]",
		"l1 l2 shard-eu2-a shard-eu2-b": "[l1 l2] [shard-eu2-b shard-eu2-a]",
		"shard-1 shard-2":               "[shard-1 shard-2] [shard-2 shard-1]",
	} {
		var topology nodes.Topology
		for id := range strings.FieldsSeq(members) {
			topology.Members = append(topology.Members, nodes.Member{ID: nodes.ID(id), Region: "EU"})
		}
		l := NewLayout(topology)
		if got := fmt.Sprint(l.Shard("EU1").Voters, l.Shard("EU2").Voters); got != want {
			t.Errorf("nodes %s: the voters are %s, want %s", members, got, want)
		}
	}
}
