//go:build linux && (amd64 || arm64)

package gosim

import (
	"errors"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

func TestNodeThatNeverBlocksIsStoppedAtTheSameVirtualTime(t *testing.T) {
	var stops [2]nodes.Broken
	for i := range stops {
		broken, ok := errors.AsType[*nodes.Broken](startNode(t, "polls").request(10))
		if !ok || !broken.RuntimeLimit || !strings.Contains(broken.What, "the limit of simulated work") {
			t.Fatalf("got %v", broken)
		}
		stops[i] = *broken
	}
	if stops[0] != stops[1] || !strings.Contains(stops[0].Stack, "main.poll") {
		t.Errorf("the stops are\n%+v\n%+v", stops[0], stops[1])
	}
}

func TestLogLinesCountAsWork(t *testing.T) {
	c := startNode(t, "logs")
	c.spec.Observer = nil
	broken, ok := errors.AsType[*nodes.Broken](c.request(1))
	if !ok || !strings.Contains(broken.What, "the limit of simulated work") {
		t.Errorf("got %v", broken)
	}
}

func TestNodeMayWorkWithinItsAllowanceForAnyTime(t *testing.T) {
	c := startNode(t, "works")
	c.observed.must(c.request(50))
}

func TestLimitOfCPUTimeGivesAnErrorAndNoVerdict(t *testing.T) {
	c := startNode(t, "hashes")
	c.core.SpinLimit = 500 * time.Millisecond
	err := c.request(1)
	if err == nil || errors.As(err, new(*nodes.Broken)) || !strings.Contains(err.Error(), "the limit of CPU time") {
		t.Errorf("got %v", err)
	}
}
