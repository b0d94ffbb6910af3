//go:build linux && (amd64 || arm64)

package gosim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

const smallCallLimit = 3000

func TestLoopOfSystemCallsReachesALimit(t *testing.T) {
	for name, s := range map[string]Service{
		"ordinary":  ordinary("n1", "sh", "-c", "until [ -e /ready ]; do :; done"),
		"children":  ordinary("n1", "sh", "-c", "until cat /ready 2>/dev/null; do :; done"),
		"lab-build": {ID: "n1", Program: program(t, "escape", "calls")},
	} {
		t.Run(name, func(t *testing.T) {
			broken := startWith(t, nodes.Spec{Seed: 1}, Options{callLimit: smallCallLimit}, s).runToBreak()
			want := fmt.Sprintf("the limit of %d system calls", smallCallLimit)
			if !broken.RuntimeLimit || !strings.Contains(broken.What, want) {
				t.Errorf("got %+v, want %q", broken, want)
			}
		})
	}
}

func TestHealthChecksDoNotAddUpToALoop(t *testing.T) {
	c := startWith(t, nodes.Spec{Seed: 1}, Options{callLimit: smallCallLimit}, ordinary("n1", "sleep", "60"))
	var statuses []int
	for range 10 {
		c.runFor(20 * time.Millisecond) // it allows 400 calls
		_, err := c.Exec("n1", Command{
			Args:   []string{"perl", "-e", `-e "/ready" for 1..1500`},
			Exited: func(e Exit) { statuses = append(statuses, e.Status) },
		})
		c.must(err)
	}
	c.runFor(time.Second)
	if !slices.Equal(statuses, make([]int, 10)) {
		t.Errorf("the statuses are %v\n%s", statuses, c.output("n1"))
	}
}

func TestPausesInputAndNewFilesAllowMoreSystemCalls(t *testing.T) {
	const work = `-e "/ready" for 1..500;`
	perl := func(id nodes.ID, script string) Service { return ordinary(id, "perl", "-MSocket", "-e", script) }
	c := startWith(t, nodes.Spec{Seed: 1}, Options{callLimit: smallCallLimit},
		perl("pauses", `for (1..20) {`+work+` sleep 1 }`),
		perl("loader", `for $name ((glob "/usr/bin/*")[1..20]) { open F, $name;`+work+`}`),
		perl("server", `socket S, AF_INET, SOCK_DGRAM, 0; bind S, sockaddr_in(7, INADDR_ANY);
			for (1..20) { recv S, $m, 1, 0;`+work+`}`),
		perl("client", `sleep 1; socket S, AF_INET, SOCK_DGRAM, 0; connect S, sockaddr_in(7, inet_aton("server"));
			for (1..40) { send S, "x", 0; select undef, undef, undef, 0.001 }`))
	c.runFor(time.Minute)
	for _, id := range []nodes.ID{"pauses", "loader", "server"} {
		if exit := c.runToExit(id); exit.Status != 0 {
			t.Errorf("%s: %+v\n%s", id, exit, c.output(id))
		}
	}
}
