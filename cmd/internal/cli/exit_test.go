package cli

import (
	"errors"
	"fmt"
	"testing"

	"faultlab/cmd/internal/usage"
)

func TestTheOutermostErrorDecidesTheExitStatus(t *testing.T) {
	plain := errors.New("plain")
	for i, c := range []struct {
		err  error
		want int
	}{
		{plain, Internal},
		{fmt.Errorf("wrapped: %w", usage.Errorf("bad")), Usage},
		{&statusError{Cannot, usage.Errorf("bad")}, Cannot},
		{usage.Errorf("bad: %w", &statusError{Cannot, plain}), Usage},
	} {
		if got := exitStatus(c.err); got != c.want {
			t.Errorf("case %d: status %d, want %d", i, got, c.want)
		}
	}
}
