package nemesis

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

func TestClientFaultsAccompanyOutagesInSupportedForms(t *testing.T) {
	g := nine()
	g.ClientForms = []string{Patient, Sticky, Conflict}
	s := Schedule{
		{Kind: "kill", Form: "one", At: time.Second, For: time.Millisecond, Nodes: []nodes.ID{"a1"}},
		{Kind: "pause", Form: "one", At: 2 * time.Second, For: time.Second, Nodes: []nodes.ID{"b1"},
			Until: []string{"3 acks"}, Assume: "leader=b1"},
	}
	forms := map[string]bool{}
	for seed := range uint64(30) {
		with := s.WithClients(rand.New(rand.NewPCG(seed, 0)), g)
		if err := with.Validate(g, time.Minute); err != nil {
			t.Fatal(err)
		}
		if len(with) == len(s) {
			forms["none"] = true
			continue
		}
		f := with[2]
		forms[f.Form] = true
		sameTime := f.At == s[1].At && f.For == s[1].For && slices.Equal(f.Until, s[1].Until)
		if len(with) != 3 || !sameTime || f.Assume != assumeSame || f.Nodes[0] != "b1" {
			t.Fatalf("got %v", with)
		}
	}
	got := slices.Sorted(maps.Keys(forms))
	if !slices.Equal(got, []string{"none", Patient, Sticky}) {
		t.Errorf("got the forms %v", got)
	}
}

func TestUnsupportedClientFormIsRefused(t *testing.T) {
	g := Ground{ClientForms: []string{Patient}}
	why := Fault{Kind: Client, Form: Retry}.Refused(newFake(), g)
	if !strings.HasSuffix(why, "only these forms: patient") {
		t.Errorf("got %q", why)
	}
}
