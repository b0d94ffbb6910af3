package tracing

import (
	"math/rand/v2"
	"testing"
	"time"
)

func TestOnlyPeriodicMessagesAreRoutine(t *testing.T) {
	const beats, period = 1000, 100 * time.Millisecond
	random := rand.New(rand.NewPCG(1, 2))
	for _, test := range []struct {
		name        string
		interval    func() time.Duration
		least, most int
	}{
		{"ticker", func() time.Duration { return period }, 995, beats},
		{"timer with jitter", func() time.Duration { return period + time.Duration(random.Int64N(int64(period))) }, 990, beats},
		{"random arrivals", func() time.Duration { return time.Duration(random.ExpFloat64() * float64(period)) }, 0, 20},
		{"burst", func() time.Duration { return time.Millisecond }, 0, 0},
	} {
		var all rhythms
		now, routine := time.Duration(0), 0
		for range beats {
			if now += test.interval(); all.beat(rhythmKey{}, now) {
				routine++
			}
		}
		if routine < test.least || routine > test.most {
			t.Errorf("%s: %d of %d messages are routine", test.name, routine, beats)
		}
	}
}
