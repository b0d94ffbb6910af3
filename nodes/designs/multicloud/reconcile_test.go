package multicloud

import (
	"testing"
	"time"

	"faultlab/nodes"
)

func TestTokenExpiresWhileTheLogCountsNoSeconds(t *testing.T) {
	first := time.Unix(1000, 0)
	s := &state{Resources: []Resource{{Number: 1, Made: []Made{{Generation: 1}}}}}
	s.Do(nil, Try{Key: Key{1, 1}, Clock: first.Unix()})
	for after, want := range map[time.Duration]bool{time.Second: true, tokenFor: false} {
		if got := s.made(Key{1, 1}).hasToken(s.Seconds, first.Add(after)); got != want {
			t.Errorf("%s after the first call: hasToken = %v, want %v", after, got, want)
		}
	}
}

// silentEnv discards the events of a state machine.
type silentEnv struct{ nodes.Env }

func (silentEnv) Emit(any)       {}
func (silentEnv) Reached(string) {}

func TestLateRefusalSparesAReadyInstance(t *testing.T) {
	for _, ready := range []bool{false, true} {
		made := Made{Generation: 1, Cloud: Clouds[0], Size: 1, Ready: ready}
		s := &state{Resources: []Resource{{Number: 1, Kind: "machine", Size: 1, Where: "any", Generation: 1, Made: []Made{made}}}}
		s.Do(silentEnv{}, Refuse{Key{1, 1}})
		if replaced := s.made(Key{1, 1}).Leaving; replaced == ready {
			t.Errorf("after a late refusal with Ready = %v: got Leaving = %v, want the opposite", ready, replaced)
		}
	}
}
