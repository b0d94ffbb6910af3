package host

import (
	"testing"
	"time"
)

func TestMonotonicClockFollowsDriftButNotOffset(t *testing.T) {
	k := clock{offset: int64(time.Hour), ppm: million, base: 3 * time.Second, changed: 4 * time.Second}
	if got := k.elapsed(5 * time.Second); got != 5*time.Second {
		t.Errorf("a clock that read 3 s and then ran twice as fast for 1 s reads %s", got)
	}
}
