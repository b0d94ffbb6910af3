package labs

import (
	"testing"
	"time"

	"faultlab/nemesis"
)

func TestPhasesFitTimeLimit(t *testing.T) {
	const s = time.Second
	last := lastReads + lastRest
	for _, c := range []struct {
		name         string
		over         time.Duration
		o            Options
		spent        time.Duration
		faulty       time.Duration // as planned
		safety, calm time.Duration // when they end at the latest
		rest         time.Duration
	}{
		{"what has no bound has all of its time", 15 * s, Options{Time: 20 * s}, 2 * s, 20 * s, 21 * s, 31 * s, 10 * s},
		{"so has one that asks for its recovery phase", 15 * s, Options{Time: 20 * s, Real: true, Calm: 30 * s}, 2 * s, 20 * s, 21 * s, 51 * s, 30 * s},
		{"a bounded run has time to spare", 15 * s, Options{Time: 20 * s, Real: true}, 0, 12 * s, 13 * s, 35*s - last, 10 * s},
		{"a slow start takes that", 15 * s, Options{Time: 20 * s, Real: true}, 9 * s, 12 * s, 13 * s, 26*s - last, 10 * s},
		{"and then from the phase with faults", 15 * s, Options{Time: 20 * s, Real: true}, 12 * s, 12 * s, 13*s - last, 23*s - last, 10 * s},
		{"and from recovery at last", 15 * s, Options{Time: 5 * s, Real: true}, 10 * s, 3 * s, s, 10*s - last, 10 * s},
		{"a start that took all there was", 15 * s, Options{Time: 5 * s, Real: true}, 28 * s, 3 * s, 0, 0, 10 * s},
		{"a long run gives up little of it", 15 * s, Options{Time: 60 * s, Real: true}, 0, 51 * s, 52 * s, 75*s - last, 10 * s},
		{"a plan may have all of it", 15 * s, Options{Time: 27 * s, Real: true, Plan: nemesis.Schedule{{At: 18 * s, For: 8 * s}}}, 0, 26 * s, 27 * s, 42*s - last, 10 * s},
		{"where little is left for recovery, that is kept", 5 * s, Options{Time: 5 * s, Real: true}, 500 * time.Millisecond, 3 * s, 3500 * time.Millisecond, 9500*time.Millisecond - last, 6*s - last},
	} {
		lab := Lab{Defaults: Defaults{WarmUp: s, Calm: 10 * s, Over: c.over}}
		p := lab.phases(c.o, c.spent)
		if got := lab.faultPhase(c.o); got != c.faulty {
			t.Errorf("%s: faults for %s", c.name, got)
		}
		if p.warm != s || p.safety != c.safety || p.calm != c.calm || p.rest != c.rest {
			t.Errorf("%s: %+v", c.name, p)
		}
		if lab.bounded(c.o) && p.calm > 0 && c.spent+p.end+lastRest > c.o.Time+lab.Defaults.Over {
			t.Errorf("%s: it may end at %s", c.name, p.end)
		}
	}
}

func TestRecoveryPhaseIsExtendedByLostTime(t *testing.T) {
	const s = time.Second
	p := phases{rest: 10 * s, calm: 30 * s, bounded: true}
	if got := p.recoveryEnd(13*s, 0); got != 23*s {
		t.Errorf("without a loss it ends at %s", got)
	}
	if got := p.recoveryEnd(13*s, 4*s); got != 27*s {
		t.Errorf("after 4 s were lost it ends at %s", got)
	}
	if got := p.recoveryEnd(13*s, 9*s); got != 30*s {
		t.Errorf("it ends at %s, past its bound", got)
	}
}
