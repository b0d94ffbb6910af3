package cli

import (
	"bytes"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"faultlab/cmd/internal/terminal"
)

func TestRealTimeRunShowsItsPhasesAndFaults(t *testing.T) {
	shop(t)
	put(t, "plan.yaml", "format: 1\nfaults: [{kind: pause, nodes: [db1], at: 1s, for: 1s}, {kind: kill, nodes: [db1], at: 3010ms, for: 10ms}]\n")
	stderr := func(isTerminal bool, args string) string {
		var out, errs bytes.Buffer
		a := &app{name: "lab", out: &out, err: &errs, screen: terminal.Screen{Width: 80}, progress: isTerminal, fakeCompose: startShop}
		if status := a.run(t.Context(), strings.Fields("run app --plan plan.yaml --time 8s "+args)); status > Unknown {
			t.Fatalf("status %d: %s", status, &errs)
		}
		return errs.String()
	}
	events := []string{
		`0.0 s  starting \d node`, "warm-up", "fault phase", "3.0 s  injected pause", "4.0 s  healed pause",
		"injected kill", "healed kill", "recovery phase", "final reads", "stopping the nodes",
	}
	want := regexp.MustCompile(strings.Join(events, ".*\n.*"))
	for _, args := range []string{"", "--seeds 2"} {
		if got := stderr(false, args); !want.MatchString(got) || strings.Contains(got, "\r") {
			t.Errorf("with %q:\n%s", args, got)
		}
	}
	if got := stderr(true, ""); !want.MatchString(got) || !regexp.MustCompile(`1s of 8s, \d+ operations; active: pause`).MatchString(got) {
		t.Errorf("in a terminal: %q", got)
	}
	for _, args := range []string{"--quiet", "--format json"} {
		if got := stderr(false, args); got != "" {
			t.Errorf("with %s:\n%s", args, got)
		}
	}
}

func TestPipedProgressHasALineEveryHalfMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		progress := &startProgress{bar: (&app{err: &log}).runBar(false, true)}
		last := time.Now()
		done := progress.repeat(func() string {
			if silence := time.Since(last); silence > 30*time.Second {
				t.Errorf("no line for %s", silence)
			}
			last = time.Now()
			return "0 of 9 seeds"
		})
		time.Sleep(2 * time.Minute)
		done()
		if want := strings.Repeat("lab: 0 of 9 seeds\n", 5); log.String() != want {
			t.Errorf("the log is %q", &log)
		}
	})
}
