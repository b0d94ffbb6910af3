package workload

import (
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/soften"
	"faultlab/nodes/cluster/docker"
)

func TestExitExplainsOnlyOutagesWhileItsServiceIsDown(t *testing.T) {
	const second, dead, other = time.Second, "not-restarted boom", "unavailable"
	between := history.Refuted(nil, "outage").Late(10*second, 26*second, second)
	final := history.Refuted(nil, "outage").Late(40*second, 60*second, second)
	kill := history.Window{Start: 6 * second, End: 7 * second, Down: []string{"db"}}
	long := history.Window{End: 30 * second, Backoff: 10 * second}
	for name, c := range map[string]struct {
		seconds         []time.Duration
		policy, anomaly string
		requests        history.Result
		fault           history.Window
		stalls          []history.Stall
	}{
		"between faults":     {seconds: []time.Duration{5}, requests: between, anomaly: dead},
		"short outage":       {seconds: []time.Duration{5}, requests: history.Doubted("outage")},
		"booted by a fault":  {seconds: []time.Duration{5}, requests: between, fault: kill, anomaly: other},
		"booted by the heal": {seconds: []time.Duration{5}, requests: final, anomaly: other},
		"after the outage":   {seconds: []time.Duration{41}, requests: between, anomaly: other},
		"after the heal":     {seconds: []time.Duration{41}, requests: final, anomaly: dead},
		"in the back-off":    {seconds: []time.Duration{31}, requests: final, fault: long, anomaly: dead},
		"cured loop":         {seconds: []time.Duration{10, 15, 20}, policy: "always", requests: between, anomaly: "crash-loop boom"},
		"earlier loop":       {seconds: []time.Duration{10, 15, 20}, policy: "always", requests: final, anomaly: other},
		"two causes":         {seconds: []time.Duration{5}, policy: "no", requests: final, anomaly: dead + "," + other},
		"stall": {
			seconds: []time.Duration{5}, policy: "no", requests: between, anomaly: dead, stalls: []history.Stall{{End: time.Minute}},
		},
	} {
		h := &history.History{Healed: 40 * second, End: 60 * second, Windows: []history.Window{c.fault}, Stalls: c.stalls}
		for _, n := range c.seconds {
			exited := docker.Exited{Status: 1, Gist: "boom", Policy: c.policy, Restarts: c.policy == "always"}
			h.Events = append(h.Events, history.Event{At: n * second, Node: "db", Event: exited})
		}
		got := soften.Check(h, func(h *history.History) history.Result { return settings{}.withExits(h, c.requests) })
		named := strings.Contains(got.Reason, "exited by itself")
		if got.Verdict != c.requests.Verdict || got.Anomaly != c.anomaly || named == (c.anomaly == other) {
			t.Errorf("%s: %s as %q: %s", name, got.Verdict, got.Anomaly, got.Reason)
		}
	}
}

func TestExitWithoutARestartPolicyRulesOutAPass(t *testing.T) {
	fullDisk := []history.Window{{Kind: "disk", Form: "full", Nodes: []string{"db"}, Took: true}}
	for name, c := range map[string]struct {
		exit    docker.Exited
		windows []history.Window
		want    history.Verdict
	}{
		"no policy":   {docker.Exited{}, nil, history.Undetermined},
		"a policy":    {docker.Exited{Policy: "always", Restarts: true}, nil, history.Pass},
		"declared":    {docker.Exited{Expected: true}, nil, history.Pass},
		"a full disk": {docker.Exited{}, fullDisk, history.Pass},
	} {
		c.exit.Status, c.exit.Gist = 1, "exit: fatal"
		h := &history.History{Windows: c.windows, Events: []history.Event{{At: time.Second, Node: "db", Event: c.exit}}}
		if got := set().settings(Config{}).withExits(h, history.Passed("")); got.Verdict != c.want {
			t.Errorf("%s: %s: %s", name, got.Verdict, got.Reason)
		}
	}
}
