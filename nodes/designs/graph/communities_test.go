package graph

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"gonum.org/v1/gonum/graph/community"
	"gonum.org/v1/gonum/graph/simple"
)

var renew = flag.Bool("renew", false, "write communities.txt anew: the founding graph was changed on purpose")

// louvain returns the community of each vertex. It concatenates the clusters that the Louvain method finds, and cuts that
// list into communities of equal size.
func louvain() []int {
	g := simple.NewUndirectedGraph()
	for v, ties := range Founding() {
		for _, t := range ties {
			g.SetEdge(simple.Edge{F: simple.Node(v), T: simple.Node(t.Vertex)})
		}
	}
	var found [][]int
	for _, nodes := range community.Modularize(g, 1, rand.NewPCG(1, 1)).Communities() {
		var all []int
		for _, n := range nodes {
			all = append(all, int(n.ID()))
		}
		slices.Sort(all)
		found = append(found, all)
	}
	slices.SortFunc(found, func(a, b []int) int { return cmp.Compare(a[0], b[0]) })
	of := make([]int, Vertices)
	for i, v := range slices.Concat(found...) {
		of[v-1] = i * Communities / Vertices
	}
	return of
}

// letters returns the communities in the format of communities.txt: one letter for each vertex.
func letters(of []int) string {
	var b strings.Builder
	for i, c := range of {
		b.WriteByte(byte('a' + c))
		if (i+1)%100 == 0 {
			fmt.Fprintln(&b)
		}
	}
	return b.String()
}

func TestStoredCommunitiesMatchLouvain(t *testing.T) {
	now := letters(louvain())
	if *renew {
		if err := os.WriteFile("communities.txt", []byte(now), 0o666); err != nil {
			t.Fatal(err)
		}
		t.Skip("written: they count from the next build")
	}
	if now != communities {
		t.Error("communities.txt differs from the Louvain result; if the initial graph was changed, run with -renew")
	}
}

// Sharding by community leaves at most a third as many cross-shard edges as sharding by a hash of the vertex.
func TestCommunitiesKeepEdgesInside(t *testing.T) {
	crossing, hashed, edges := 0, 0, 0
	for v, ties := range Founding() {
		for _, to := range ties {
			edges++
			if foundingPlace(CommunityOf(v)) != foundingPlace(CommunityOf(to.Vertex)) {
				crossing++
			}
			if v%len(Shards) != to.Vertex%len(Shards) {
				hashed++
			}
		}
	}
	t.Logf("of %d edges %.1f %% cross shards by communities, and %.1f %% by a hash", edges, 100*float64(crossing)/float64(edges), 100*float64(hashed)/float64(edges))
	if 3*crossing > hashed {
		t.Error("sharding by community leaves more than a third as many cross-shard edges as sharding by hash")
	}
}
