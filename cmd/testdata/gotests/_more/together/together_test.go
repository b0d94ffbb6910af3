// Package together has tests that pass alone.
package together

import (
	"testing"
	"time"
)

var owner string

func own(t *testing.T) {
	t.Parallel()
	owner = t.Name()
	if time.Sleep(time.Millisecond); owner != t.Name() {
		t.Error("another test has taken the variable")
	}
}

func TestParallelA(t *testing.T) { own(t) }
func TestParallelB(t *testing.T) { own(t) }

var polluted bool

func TestPollutes(t *testing.T) { polluted = true }

func TestSuffers(t *testing.T) {
	if polluted {
		t.Error("an earlier test has set the variable")
	}
}

func TestLeaks(t *testing.T) { time.AfterFunc(time.Minute, func() { panic("too late") }) }
func TestWaits(t *testing.T) { time.Sleep(time.Hour / 10) }

func TestWaitsToo(t *testing.T) { time.Sleep(time.Hour / 10) }
