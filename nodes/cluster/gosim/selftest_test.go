//go:build linux && (amd64 || arm64)

package gosim

import (
	"strings"
	"testing"
)

// The self-test checks each kind of scheduling point, determinism and the other effects of the overlay.
func TestTheToolchainPassesTheSelfTest(t *testing.T) {
	o := BuildOptions{Args: []string{"-race"}}
	o.instead = func(b *builder, tools toolchain) error { return b.selfTest(t.Context(), tools) }
	if err := Build(t.Context(), o); err != nil {
		t.Error(err)
	}
}

func TestTheSelfTestComparesSeeds(t *testing.T) {
	for _, c := range []struct{ first, again, other, want string }{
		{"a:1 b:1", "a:1 b:2", "a:3 b:3", "b differs between two runs"},
		{"a:1 b:1", "a:1 b:1", "a:3 b:1", "b does not depend on the seed"},
		{"a:1 b:1", "a:1", "a:3 b:3", "incomplete"},
		{"", "", "", "incomplete"},
	} {
		err := compareSeeds(strings.Fields(c.first), strings.Fields(c.again), strings.Fields(c.other))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
