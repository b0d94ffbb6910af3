package training

import (
	"fmt"
	"slices"
	"testing"

	"faultlab/nodes"
	"faultlab/nodes/designs/training/model"
	"faultlab/nodes/replicated"
)

// The chosen layout must be the best of all layouts. They are ordered by the number of accelerators, then by the number
// of stages, and then by tensor parallelism.
func TestChosenLayoutIsOptimal(t *testing.T) {
	for parameters := int64(1e6); parameters < 1e14; parameters = parameters*13/7 + 1 {
		for _, memory := range []int64{16, 40, 80, 192} {
			b := Fit{parameters, memory}
			best, found := Layout{}, false
			for tensor := 1; tensor <= machine; tensor *= 2 {
				for pipeline := 1; pipeline <= stages; pipeline *= 2 {
					for data := 1; data <= 64; data *= 2 {
						l := Layout{tensor, pipeline, data}
						order := func(l Layout) []int { return []int{l.Tensor * l.Pipeline * l.Data, l.Pipeline, l.Tensor} }
						if l.holds(b) && l.shares(b) && (!found || slices.Compare(order(l), order(best)) < 0) {
							best, found = l, true
						}
					}
				}
			}
			got := b.layout()
			if _, refused := got.(replicated.Refused); refused != !found || found && got != any(best) {
				t.Fatalf("layout of %d parameters on %d GB: got %+v, want %+v", parameters, memory, got, best)
			}
		}
	}
	if got, want := (Fit{1e12, 80}).layout(), (Layout{8, 16, 8}); got != any(want) {
		t.Errorf("layout of a trillion parameters on 80 GB: got %+v, want %+v", got, want)
	}
	for _, b := range []Fit{{0, 80}, {1e9, 0}, {-1, 80}, {1 << 62, 1}} {
		if _, refused := b.layout().(replicated.Refused); !refused {
			t.Errorf("layout of %+v: got %+v, want a refusal", b, b.layout())
		}
	}
}

func racks() (t nodes.Topology) {
	for _, rack := range []string{"x", "y", "z"} {
		for _, name := range []string{"k" + rack, "s" + rack, rack + "1", rack + "2", rack + "3", rack + "4"} {
			t.Members = append(t.Members, nodes.Member{ID: nodes.ID(name), Region: rack, Zone: name})
		}
	}
	return t
}

// For any number of workers, every rank has a host, and each worker hosts ranks of exactly one part.
func TestEveryWorkerHasOnePart(t *testing.T) {
	all := Workers(racks())
	for gone := range 1 << len(all) {
		var workers []nodes.ID
		for i, id := range all {
			if gone>>i&1 == 0 {
				workers = append(workers, id)
			}
		}
		if len(workers) < Fewest || gone%7 > 0 && len(workers) < 11 {
			continue
		}
		hosts, parts := place(workers), map[nodes.ID]model.Part{}
		for rank, id := range hosts {
			if p, has := parts[id]; has && p != model.Of(rank) || !slices.Contains(workers, id) {
				t.Fatalf("place(%v) put rank %d on %s, want a listed worker that hosts no other part; hosts: %v",
					workers, rank, id, hosts)
			}
			parts[id] = model.Of(rank)
		}
		if len(parts) != len(workers) {
			t.Fatalf("place(%v) used %d workers, want all; hosts: %v", workers, len(parts), hosts)
		}
	}
	if hosts := place(all); fmt.Sprint(hosts) != fmt.Sprint(all) {
		t.Errorf("hosts with all workers: got %v, want one replica of the model per rack", hosts)
	}
}

func TestCliqueKeepsMutuallyConnectedWorkers(t *testing.T) {
	all := []nodes.ID{"x1", "x2", "y1", "y2", "z1"}
	cut := func(a, b nodes.ID) bool { return a[0] == 'x' && b[0] != 'x' } // a cut in one direction is enough
	if got := clique(all, cut); fmt.Sprint(got) != "[y1 y2 z1]" {
		t.Errorf("clique with x unable to hear the others: got %v, want [y1 y2 z1]", got)
	}
	if got := clique(all, func(a, b nodes.ID) bool { return cut(b, a) }); fmt.Sprint(got) != "[y1 y2 z1]" {
		t.Errorf("clique with the others unable to hear x: got %v, want [y1 y2 z1]", got)
	}
	if got := clique(all, func(a, b nodes.ID) bool { return a == "y1" }); fmt.Sprint(got) != "[x1 x2 y2 z1]" {
		t.Errorf("clique with y1 unable to hear any worker: got %v, want [x1 x2 y2 z1]", got)
	}
}

func TestLinkDropsDuplicatePieces(t *testing.T) {
	l := &link{}
	var taken []uint64
	for _, n := range []uint64{3, 1, 3, 2, 1, 5, 4, 5, 6} {
		if l.take(n) {
			taken = append(taken, n)
		}
	}
	if fmt.Sprint(taken) != "[3 1 2 5 4 6]" || l.got != 6 || len(l.ahead) > 0 {
		t.Errorf("link accepted %v, with got = %d and ahead = %v; want [3 1 2 5 4 6], 6 and []", taken, l.got, l.ahead)
	}
}
