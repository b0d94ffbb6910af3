package graph

import (
	"math"
	"slices"
	"testing"

	"gonum.org/v1/gonum/graph/path"
	"gonum.org/v1/gonum/graph/simple"

	engine "faultlab/nodes/designs/graph"
)

// The oracle's shortest distances must equal those that gonum computes.
func TestTheOracleFindsTheShortestPaths(t *testing.T) {
	w, g := founded(), simple.NewWeightedDirectedGraph(0, math.Inf(1))
	for v, ties := range w {
		for _, to := range ties {
			g.SetWeightedEdge(g.NewWeightedEdge(simple.Node(v), simple.Node(to.Vertex), float64(to.Weight)))
		}
	}
	for _, from := range []int{1, 777, 2999} {
		shortest, all := path.DijkstraFrom(simple.Node(from), g), w.compute("paths", from)
		reached := 0
		for v := 1; v <= engine.Vertices; v++ {
			var want []int64
			if d := shortest.WeightTo(int64(v)); !math.IsInf(d, 1) {
				want = []int64{int64(d)}
				reached++
			}
			if !slices.Equal(all[v], want) {
				t.Fatalf("distance from %d to %d: got %v, want %v as computed by gonum", from, v, all[v], want)
			}
		}
		if reached < engine.Vertices/2 {
			t.Errorf("vertices reachable from %d: got %d, want at least half of all vertices", from, reached)
		}
	}
}
