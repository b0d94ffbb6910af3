//go:build linux && (amd64 || arm64)

package gosim

import (
	"testing"
	"time"

	"faultlab/nodes"
)

func TestProgramHasTimeZonesAndTheCPUProfiler(t *testing.T) {
	p := program(t, "library")
	p.Env = []string{"TZ=America/New_York"}
	c := startWith(t, nodes.Spec{Seed: 1}, Options{Date: time.Date(2027, 7, 1, 12, 0, 0, 0, time.UTC)}, Service{ID: "a", Program: p})
	c.runFor(5 * time.Second)
	c.expect("a", "in Tokyo: 2027-07-01 21:00 JST")
	c.expect("a", "local: 08:00 EDT")
	c.expect("a", "profile 1 starts with 1f8b") // gzip
}
