package grade

import (
	"context"
	"errors"
	"testing"
	"time"
)

type lateError struct{ starved bool }

func (lateError) Error() string   { return "late" }
func (e lateError) Starved() bool { return e.starved }

func TestSlowBuildIsBlamedOnlyIfItHadItsTime(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for about, c := range map[string]struct {
		ctx             context.Context
		starved, blamed bool
	}{
		"an idle machine":     {t.Context(), false, true},
		"a busy machine":      {t.Context(), true, false},
		"the grade has ended": {ended, false, false},
	} {
		run := func(ctx context.Context, _ string, _, _ []string) (string, error) {
			<-ctx.Done()
			return "", errors.Join(ctx.Err(), lateError{c.starved})
		}
		b := Build{Run: Command{"lab", "build"}, Program: Command{"node"}, Time: time.Millisecond}
		_, why, err := b.Make(c.ctx, t.TempDir(), nil, run)
		if (why != "") != c.blamed || (err == nil) != c.blamed {
			t.Errorf("%s: got %q, %v", about, why, err)
		}
	}
}
