package docker

import (
	"strings"
	"testing"
	"testing/synctest"

	"faultlab/nodes/cluster/docker/internal/powerfs"
)

func TestAGlobMatchesAPathOrItsLastElements(t *testing.T) {
	for glob, want := range map[string]bool{
		"*": true, "*.wal": true, "wal/*": true, "/data/wal/1.wal": true,
		"/data/*": false, "wal": false, "/wal/1.wal": false,
	} {
		rule, file := callRule{powerfs.Fsync, glob}, "/data/wal/1.wal"
		if got := rule.matches(powerfs.Fsync, file); got != want || rule.matches(powerfs.Rename, file) {
			t.Errorf("%s: got %v", glob, got)
		}
	}
}

func TestAHeldCallKeepsAllLaterCallsWaiting(t *testing.T) {
	for name, c := range map[string]struct {
		next    gateState
		proceed bool
	}{
		"released": {gateState{Released: 1}, true},
		"paused":   {gateState{Mode: gatePasses}, true},
		"killed":   {gateState{Mode: gateFails}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			g, results := newGate(&out), make(chan bool, 3)
			g.set(gateState{Rules: []callRule{{powerfs.Fsync, "/data/*.wal"}}, Mounts: map[string]string{"0": "/data"}})
			for _, file := range []string{"0/before", "0/1.wal", "0/after"} {
				go func() { results <- g.intercept(nil, powerfs.Fsync, file) }()
				synctest.Wait()
			}
			g.set(gateState{}) // the fault no longer waits, but has not been injected yet
			synctest.Wait()
			reported := strings.Count(out.String(), "\n") == 1 && strings.Contains(out.String(), "/data/1.wal")
			if len(results) != 1 || !<-results || !reported {
				t.Errorf("%s: only the first call may have returned; reported %q", name, out.String())
			}
			g.set(c.next)
			if second, third := <-results, <-results; second != c.proceed || third != c.proceed {
				t.Errorf("%s: want proceed %v for both calls", name, c.proceed)
			}
		})
	}
}
