package controlplane

import (
	"testing"

	"faultlab/nodes/replicated"
)

func TestTheCircuitBreakerStopsRepairsButNotADrain(t *testing.T) {
	env, s := &recorder{}, newState("", "A", NewLayout(yard()))
	s.Do(env, Blame{Cause: "am1", Symptom: worn})
	repair := Begin{Machine: "am1", Symptom: worn, Remedy: move}
	for range 3 {
		s.Do(env, repair)
		s.Do(env, End{Number: s.Repaired})
	}
	if _, refused := s.Do(env, repair).(replicated.Refused); !refused {
		t.Fatal("a fourth repair started after three had failed, want a refusal")
	}
	s.Do(env, Drain{Machine: "am1"})
	s.Do(env, Begin{Machine: "am1", Symptom: asked, Remedy: move})
	s.Do(env, End{Number: s.Repaired, OK: true})
	if answer := s.Do(env, Drain{Machine: "am1"}); answer != (replicated.Done{}) {
		t.Errorf("reply to the drain: got %+v, want Done", answer)
	}
}

func TestARepairThatTheCircuitBreakerRefusesRecordsTheClock(t *testing.T) {
	env, s := &recorder{}, newState("", "A", NewLayout(yard()))
	s.Do(env, Blame{Cause: "am1", Symptom: stuck})
	for range 3 {
		s.Do(env, Begin{Machine: "am1", Symptom: stuck, Remedy: restart})
		s.Do(env, End{Number: s.Repaired})
	}
	answer := s.Do(env, Begin{Machine: "am1", Symptom: stuck, Remedy: restart, Clock: clockEveryMs})
	if _, refused := answer.(replicated.Refused); !refused || s.Clock != clockEveryMs {
		t.Errorf("the answer is %+v and the clock is %d ms, want a refusal and %d ms", answer, s.Clock, clockEveryMs)
	}
}

func TestTheEndOfADrainInAReleasedLogTakesNoGeneration(t *testing.T) {
	s := newState("", "A", NewLayout(yard()))
	before := s.Generation
	s.Do(&recorder{}, Drain{Machine: "am1", Off: true})
	if s.Generation != before {
		t.Errorf("the generation is %d, want %d", s.Generation, before)
	}
}

func TestADelayedRequestDoesNotRestartADrainThatHasEnded(t *testing.T) {
	env, s := &recorder{}, newState("", "A", NewLayout(yard()))
	delayed := Drain{Machine: "am1", Seen: s.Generation}
	s.Do(env, Drain{Machine: "am1", Off: true, Seen: 1})
	s.Do(env, delayed)
	if s.machine("am1").Wished {
		t.Error("a request from before the end of the drain started a drain")
	}
	s.Do(env, Drain{Machine: "am1", Seen: s.Generation})
	if !s.machine("am1").Wished {
		t.Error("a request from after the end of the drain started no drain")
	}
}
