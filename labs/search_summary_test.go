package labs_test

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
)

func TestMergedPartsEqualSummaryOfWholeSet(t *testing.T) {
	for _, bug := range []string{"", "ack-before-sync"} {
		set := func(seed uint64, count int) *labs.Set {
			s, err := labs.DoSet(t.Context(), register.Lab(), labs.Options{
				Seed: seed, Start: simulated, Bug: bug, Nemesis: []string{"power-loss:all", "kill"}, Time: 20 * time.Second,
				Record: labs.RecordOptions{Brief: true},
			}, count, nil, nil)
			if err != nil {
				t.Fatal(err)
			}
			return s
		}
		whole, sum := set(1, 9), &labs.Sum{}
		for _, part := range []*labs.Set{set(7, 3), set(1, 2), set(3, 4)} { // in any order
			if err := sum.Add(part.Sum); err != nil {
				t.Fatal(err)
			}
		}
		if !reflect.DeepEqual(sum.Kinds, whole.Sum.Kinds) || sum.Operations != whole.Sum.Operations || !slices.Equal(sum.Guarantees, whole.Sum.Guarantees) || !reflect.DeepEqual(sum.Faults, whole.Sum.Faults) {
			t.Errorf("bug %q: parts come to\n%+v\nand the whole to\n%+v", bug, sum, whole.Sum)
		}
		if groups, of := saved(t, whole).Groups(); !reflect.DeepEqual(groups, whole.Sum.Groups()) || len(of) != 9 || bug != "" && slices.Max(of) < 0 {
			t.Errorf("bug %q: summary.json has groups\n%+v %v\nand the sum\n%+v", bug, groups, of, whole.Sum.Groups())
		}
		if v, why := sum.Judge(9); v != whole.Verdict {
			t.Errorf("bug %q: the parts are %s (%s), and the set is %s (%s)", bug, v, why, whole.Verdict, whole.Reason)
		}
		if v, _ := sum.Judge(10); v == history.Pass {
			t.Error("a sum that lacks a run passes")
		}
	}
}

// 300 failures from one bug form one group, although each run violates a different subset of the guarantees.
func TestFailuresAreGroupedByMostViolatedGuarantee(t *testing.T) {
	kind := func(seed uint64, runs int, ids ...string) labs.Kind {
		k := labs.Kind{Verdict: history.Fail, Runs: runs, Seeds: []uint64{seed}}
		for _, id := range ids {
			k.Found = append(k.Found, labs.Finding{ID: id, Verdict: history.Fail, Reason: fmt.Sprint(id, " of ", seed)})
		}
		return k
	}
	panicked := labs.Kind{Verdict: history.Fail, Runs: 2, Seeds: []uint64{9}, Whole: "node a1 broke at 3 s: x.go:7", Shape: "node broke x.go:7"}
	sum := labs.Sum{Runs: 1000, Kinds: []labs.Kind{kind(2, 100, "O1", "O8"), kind(3, 150, "O8"), kind(4, 50, "O1", "O2", "O8"), kind(5, 7, "O3"), panicked}}
	groups := sum.Groups()
	if len(groups) != 3 || groups[0].ID != "O8" || groups[0].Runs != 300 || groups[0].Reason != "O8 of 2" || !slices.Equal(groups[0].Also, []string{"O1", "O2"}) || groups[1].ID != "O3" || groups[2].Runs != 2 {
		t.Errorf("%+v", groups)
	}
}

// saved is a set as summary.json has it, in a version that wrote no sum.
func saved(t *testing.T, set *labs.Set) *labs.Set {
	t.Helper()
	text, err := labs.JSON(set)
	is := &labs.Set{}
	if err == nil {
		err = json.Unmarshal(text, is)
	}
	if err != nil {
		t.Fatal(err)
	}
	is.Sum = nil
	return is
}
