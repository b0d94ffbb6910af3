package graph

import (
	_ "embed"
	"slices"
	"strings"
	"sync"

	"faultlab/nodes/pack"
)

const (
	Vertices    = 3000 // the number of vertices, which are numbered from 1
	Communities = 24   // the number of communities, which have 125 vertices each and are numbered from 0
)

// Shards lists the Raft groups that hold vertices. Each region has two.
var Shards = []string{"A1", "A2", "B1", "B2", "C1", "C2"}

// communities has one letter for each vertex, which names its community. It was computed offline with the Louvain method.
// TestStoredCommunitiesMatchLouvain computes it again and compares the result.
//
//go:embed communities.txt
var communities string

var communityOf = sync.OnceValue(func() []int8 {
	all := make([]int8, Vertices+1)
	for i, letter := range strings.ReplaceAll(communities, "\n", "") {
		all[i+1] = int8(letter - 'a')
	}
	return all
})

// CommunityOf returns the community of a vertex, which never changes.
func CommunityOf(vertex int) int { return int(communityOf()[vertex]) }

// Is reports whether a vertex exists in the initial graph. It may have been dropped since.
func Is(vertex int) bool { return vertex >= 1 && vertex <= Vertices }

// foundingPlace returns the shard that initially holds a community.
func foundingPlace(community int) string { return Shards[community*len(Shards)/Communities] }

// A Tie is a weighted edge to or from another vertex.
type Tie struct {
	Vertex int
	Weight int64
}

// degree returns the number of outgoing edges of a vertex in the initial graph, which has 15,000 in total. Every 40th
// vertex has none.
func degree(vertex int) int {
	switch {
	case vertex%40 == 0:
		return 0
	case vertex%8 == 1:
		return 6
	}
	return 5
}

// Founding returns the outgoing edges of each vertex in the initial graph. As in a social network, most edges stay within
// a circle of friends, and the circles have different sizes.
var Founding = sync.OnceValue(func() [][]Tie {
	all := make([][]Tie, Vertices+1)
	for v := 1; v <= Vertices; v++ {
		from, size := circle(v)
		for k := uint64(0); len(all[v]) < degree(v); k++ {
			r := pack.Mix(uint64(v)<<8 + k)
			to := from + int(r>>8)%size
			switch {
			case k == 0:
				to = from + (v-from+1)%size
			case r%16 == 0:
				to = 1 + int(r>>8)%Vertices // any vertex
			case r%16 < 3:
				to = 1 + (from+size-1+int(r>>8)%40)%Vertices // a vertex of the next circle
			}
			if to != v && !slices.ContainsFunc(all[v], func(t Tie) bool { return t.Vertex == to }) {
				all[v] = append(all[v], Tie{to, int64(1 + r>>40%9)})
			}
		}
	}
	checkFounding(all)
	return all
})

// circle returns the first vertex and the size of the circle that contains v.
func circle(v int) (from, size int) {
	from = 1
	for n := 0; ; n++ {
		size = min(60+n*37%90, Vertices+1-from)
		if v < from+size {
			return from, size
		}
		from += size
	}
}

// foundingBack returns the incoming edges of each vertex in the initial graph. Each Tie names the edge's source.
var foundingBack = sync.OnceValue(func() [][]Tie {
	all := make([][]Tie, Vertices+1)
	for v, ties := range Founding() {
		for _, t := range ties {
			all[t.Vertex] = append(all[t.Vertex], Tie{v, t.Weight})
		}
	}
	return all
})
