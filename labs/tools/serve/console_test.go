package serve

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/internal/browsertest"
	"faultlab/labs/testdata/register"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

// A paced cluster is a simulated one that takes real time and has addresses, as containers do.
type paced struct{ *sim.Cluster }

func (c paced) Run(until time.Duration) error {
	time.Sleep((until - c.Now()) / 20)
	return c.Cluster.Run(until)
}

func (paced) Hosts() map[string]netip.Addr              { return nil }
func (paced) Running(nodes.ID) bool                     { return true }
func (paced) Exited() []nodes.ID                        { return nil }
func (paced) BootAll(context.Context, []nodes.ID) error { return nil }

func (paced) Published(nodes.ID) map[string]netip.AddrPort {
	return map[string]netip.AddrPort{"80/tcp": netip.MustParseAddrPort("127.0.0.1:8080")}
}

// console starts a console with the token "secret", and returns it with its server and the channel of its run.
func console(t *testing.T, lab labs.Lab) (*Console, *httptest.Server, <-chan *labs.Run) {
	t.Helper()
	ctx, abort := context.WithCancel(context.Background())
	start := func(s nodes.Spec) (labs.Cluster, error) {
		c, err := sim.Start(s)
		return paced{c}, err
	}
	c := NewConsole(ConsoleOptions{
		Lab: lab, Run: labs.Options{Seed: 1, Time: 24 * time.Hour, On: "docker", Real: true, Start: start},
		Token: "secret", Ready: func() {}, Say: func(string) {}, Abort: abort,
	})
	runs := make(chan *labs.Run, 1)
	go func() {
		run, err := c.Do(ctx)
		if err != nil {
			t.Error(err)
		}
		runs <- run
		c.Finish(Ending{Status: 7, Verdict: history.Pass, Text: "the <result>\n", Report: "<h1>pass</h1>"})
	}()
	web := httptest.NewServer(c)
	t.Cleanup(func() {
		c.Command(context.Background(), "down")
		web.Close()
	})
	return c, web, runs
}

func TestStatusMarksGroupsWithoutALeader(t *testing.T) {
	lab := multimaster.Lab()
	lab.Workload, lab.Guarantees = nil, nil
	c, _, _ := console(t, lab)
	for leaderless, fault := range []string{"heal", "pause:a1+a2+a3"} {
		if _, _, err := c.Command(t.Context(), fault); err != nil {
			t.Fatal(err)
		}
		text, _, _ := c.Command(t.Context(), "status")
		if strings.Count(text, "A1     NO LEADER") != leaderless || !strings.Contains(text, "B1     b") {
			t.Errorf("after %s:\n%s", fault, text)
		}
	}
}

func TestAConsoleInjectsListsAndHealsFaults(t *testing.T) {
	c, _, runs := console(t, register.Lab())
	for _, step := range []struct{ line, want string }{
		{"  # a comment", ""},
		{"kill one", "fault 1: "},
		{"FAULT pause:one partition:one-node\r", "fault 3: "},
		{"status", "127.0.0.1:8080->80/tcp"},
		{"heal 2", "healed fault 2: "},
		{"heal 2", "nothing to heal"},
		{"heal 9", `error: there is no fault "9"`},
		{"pause, kil", `error: "kil" is not a fault`},
		{"upgrade:bin=/bin/true", "error: the program \"/bin/true\" is not allowed"},
		{"down n1", "error: down takes no argument"},
		{"sleep soon", "error: sleep takes a duration"},
		{"sleep 0.01", ""},
		{"heal", "healed fault 3: "},
		{"status", "no fault is active"},
		{"quit", "the <result>"},
		{"status", "shutting down"},
		{"kill", "error: "},
	} {
		text, _, err := c.Command(t.Context(), step.line)
		if err != nil {
			text = "error: " + err.Error()
		}
		if !strings.Contains(text, step.want) || step.want == "" && text != "" {
			t.Errorf("%q: got %q, want %q", step.line, text, step.want)
		}
	}
	if run := <-runs; len(run.Schedule) != 3 || run.Stopped || len(run.History.Ops) == 0 {
		t.Errorf("faults %v, stopped: %v, %d operations", run.Schedule, run.Stopped, len(run.History.Ops))
	}
}

func TestAConsoleObeysOnlyItsTokenAndItsOwnPages(t *testing.T) {
	c, web, _ := console(t, register.Lab())
	post := func(line string, headers ...string) *http.Response {
		r, _ := http.NewRequest("POST", web.URL+"/command", strings.NewReader(url.Values{"line": {line}}.Encode()))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		for pair := range slices.Chunk(headers, 2) {
			r.Header.Set(pair[0], pair[1])
		}
		reply, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		reply.Body.Close()
		return reply
	}
	for want, headers := range map[int][]string{
		http.StatusUnauthorized: {"Authorization", "Bearer wrong"},
		http.StatusForbidden:    {"Authorization", "Bearer secret", "Sec-Fetch-Site", "cross-site"},
	} {
		if got := post("down", headers...).StatusCode; got != want || c.Ending() {
			t.Errorf("%q: status %d, want %d; ending: %v", headers, got, want, c.Ending())
		}
	}
	if reply := post("down", "Authorization", "Bearer secret"); reply.Header.Get(StatusHeader) != "7" {
		t.Errorf("down: %s, %v", reply.Status, reply.Header)
	}
}

func TestTheConsolesPageInABrowser(t *testing.T) {
	b, lab := browsertest.Start(t), register.Lab()
	lab.Workload = nil
	c, web, _ := console(t, lab)
	b.Open(web.URL + "/?token=secret")
	b.Until(`document.readyState === "complete" && document.querySelector(".services")?.innerText.includes("127.0.0.1:8080")`)
	// Enter in the text field injects the fault, and does not press the button that ends the cluster.
	b.Eval(`{ const field = document.querySelector("[name=fault]"); field.value = "pause:one"; field.focus() }`, nil)
	b.Call("Input.dispatchKeyEvent", browsertest.Params{"type": "keyDown", "key": "Enter", "text": "\r"}, nil)
	b.Until(`document.querySelector(".services").innerText.includes("paused")`)
	if text, _, _ := c.Command(t.Context(), "status"); !strings.Contains(text, "fault 1: ") {
		t.Errorf("status: %s", text)
	}
	b.Eval(`document.querySelector(".end").click()`, nil)
	b.Until(`document.querySelector("pre")?.innerText.includes("the <result>")`)
	if !b.True(`atob(document.querySelector("a[download]").href.split(",")[1]) === "<h1>pass</h1>"`) {
		t.Error("the last page does not link to the report")
	}
	if logged := b.Logged(); len(logged) > 0 {
		t.Errorf("the browser logged %q", logged)
	}
}

func TestFrequentEventsDoNotDisplaceRareOnes(t *testing.T) {
	events := []history.Event{{Node: "n1", Event: "elected"}, {Node: "n2", Event: 0}}
	for i := range 3 * eventsPerKind {
		events = append(events, history.Event{Node: "n1", Event: i})
	}
	want := slices.Concat(events[:2], events[len(events)-eventsPerKind:])
	if got := newestEvents(events); !slices.Equal(got, want) {
		t.Errorf("kept %v, want %v", got, want)
	}
}
