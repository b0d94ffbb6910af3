//go:build linux && (amd64 || arm64)

package gosim

import (
	"slices"
	"testing"
	"time"

	"faultlab/internal/sites"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/funcnames"
)

func TestSitesNameGenericFunctionsWithoutTypeArguments(t *testing.T) {
	c := startWith(t, nodes.Spec{Seed: 1}, Options{}, Service{ID: "a", Program: program(t, "generic")})
	c.runFor(time.Second)
	syncs := slices.DeleteFunc(slices.Clone(c.Sites()), func(s *sites.Site) bool { return s.Call != sites.Sync })
	if len(syncs) != 1 || syncs[0].Calls != 2 {
		t.Fatalf("the calls with long and short type arguments have the sites %v, want one", syncs)
	}
	var got []string
	for _, f := range syncs[0].Stack {
		got = append(got, f.Function)
	}
	if want := []string{"main.log.sync", "main.log.append", "main.log.handler.func1", "main.serve"}; !slices.Equal(got, want) {
		t.Errorf("the stack is %q, want %q", got, want)
	}
}

func TestFileWithoutFunctionTableHasNoNames(t *testing.T) {
	if names := funcnames.Read("frames.go").At(0x401000); names != nil {
		t.Errorf("got the names %q", names)
	}
}

func TestShortNameOmitsTypeArguments(t *testing.T) {
	for name, want := range map[string]string{
		`a.F`:                              `a.F`,
		`a.(*T[[]int]).M[map[int]b].func1`: `a.(*T[...]).M[...].func1`,
		`a.T[struct { X int "]\"]" }].M`:   `a.T[...].M`,
		`a.F[struct { X []net/netip.Ad`:    `a.F[...]`,
	} {
		if got := funcnames.Short(name); got != want {
			t.Errorf("%s became %s, want %s", name, got, want)
		}
	}
}
