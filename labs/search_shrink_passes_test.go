package labs

import (
	"testing"
	"time"

	"faultlab/checker/history"
)

func TestShrinkerDoesNotDateAViolationByItsBackground(t *testing.T) {
	h := &history.History{Ops: []history.Op{{Return: time.Second}}, End: time.Minute}
	for want, background := range map[time.Duration][]int{time.Second: nil, 9 * time.Second: {0}} {
		r := history.Refuted([]int{0}, "the write was missing at %s", history.Seconds(9*time.Second))
		r.Background = background
		run := &Run{History: h, Judged: []Judged{{Result: r}}}
		if got := run.evidenceTime(); got != want {
			t.Errorf("with the background %v: got %s, want %s", background, got, want)
		}
	}
}
