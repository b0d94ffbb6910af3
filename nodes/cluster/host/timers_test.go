package host

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestClockJumpDoesNotMoveTimers(t *testing.T) {
	r := pipe(t, system(plain), t.TempDir())
	r.init("")
	r.want("*new 1 [] <nil>")
	clock := func() time.Duration {
		r.tell("?")
		_, said := r.next()
		at, err := time.Parse(time.RFC3339Nano, strings.TrimPrefix(said, "c1 "))
		if err != nil {
			t.Fatal(err)
		}
		return time.Until(at)
	}
	if d := clock(); d > 0 || d < -5*time.Second {
		t.Errorf("a true clock is %s ahead", d)
	}
	r.tell("@slow,10h @never,10h @quick,20ms")
	r.lab(`{"type":"ctl","skew":{"offset_ns":3600000000000,"drift_ppm":0}}`)
	if d := clock(); d < 59*time.Minute {
		t.Errorf("a clock set an hour ahead is %s ahead", d)
	}
	r.want("*woken by quick")
	r.tell("@never,-1s @late,10ms @soon,1ms")
	r.want("*woken by soon", "*woken by late")
	// Twice as fast, for five hours already.
	r.lab(fmt.Sprintf(`{"type":"ctl","skew":{"offset_ns":0,"drift_ppm":1000000,"since_ns":%d}}`, time.Now().Add(-5*time.Hour).UnixNano()))
	if d := (clock() - 5*time.Hour).Abs(); d > time.Minute { // it gains while it is told, and loses on the way back
		t.Errorf("a clock that ran twice as fast for five hours is not 5h ahead, but %s off that", d)
	}
	for ppm, want := range map[int]string{-1_000_000: "out of range", 1_000_000_001: "out of range", 1_000_000_000: "ctl_ok"} { // as plans have it
		if got := r.lab(fmt.Sprintf(`{"type":"ctl","skew":{"drift_ppm":%d}}`, ppm)); !strings.Contains(got, want) {
			t.Errorf("%d ppm: %s", ppm, got)
		}
	}
	r.end()
}

func TestTimersFireInOrderAndFollowDrift(t *testing.T) {
	x := newTimers()
	x.set("b", 20)
	x.set("a", 10)
	x.set("c", 20)
	x.set("b", 20) // now after c
	x.set("gone", 5)
	x.cancel("gone")
	x.cancel("never there")
	fire := func(now time.Duration) (names []string) {
		for last := x.seq; ; {
			name, ok := x.fire(now, last)
			if !ok {
				return names
			}
			names = append(names, name)
			x.set("again", now) // waits for the next turn
		}
	}
	if got := fmt.Sprint(fire(9), fire(10), fire(20)); got != "[] [a] [again c b]" {
		t.Error(got)
	}
	x = newTimers()
	x.set("t", 1000)
	x.drift(0, clock{}, clock{ppm: million})
	if due, ok := x.next(); !ok || due != 500 {
		t.Error(due)
	}
	x.drift(250, clock{ppm: million}, clock{})
	if due, _ := x.next(); due != 750 {
		t.Error(due)
	}
}
