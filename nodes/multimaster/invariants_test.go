package multimaster

import (
	"fmt"
	"strings"
	"testing"
)

// expectPanic must be deferred.
func expectPanic(t *testing.T, text string) {
	if got := fmt.Sprint(recover()); !strings.Contains(got, text) {
		t.Errorf("the panic is %s, want %q", got, text)
	}
}

func TestUnsortedIndexViolatesInvariant(t *testing.T) {
	defer expectPanic(t, "not sorted")
	s := emptyStore(indexUnsigned, nil)
	s.put("a", &cell{value: -1})
	s.put("b", &cell{value: 1})
	s.blocks[0].check(savedRange{})
}

func TestPartThatAppliesTwiceViolatesInvariant(t *testing.T) {
	defer expectPanic(t, "repeated or obsolete")
	env := newPaper()
	m := newReplica(env)
	stuck := rangePart{Range: "A1", Epoch: 1, Data: m.state()} // it does not advance the progress
	apply(env, m, repeatEvery, &command{Kind: receive, Epoch: 1, State: marshal(stuck)})
}
