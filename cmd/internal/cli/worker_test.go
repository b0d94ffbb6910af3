package cli

import (
	"io"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/labs/tools/campaign"
)

// startNATS starts a server on loopback, and returns its URL.
func startNATS(t *testing.T) string {
	t.Helper()
	s, err := server.NewServer(&server.Options{
		Host: "127.0.0.1", Port: server.RANDOM_PORT, JetStream: true, StoreDir: t.TempDir(), NoSigs: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	s.Start()
	t.Cleanup(func() { s.Shutdown(); s.WaitForShutdown() })
	if !s.ReadyForConnections(time.Minute) {
		t.Fatal("the server does not start")
	}
	return s.ClientURL()
}

func quietApp() *app {
	return &app{
		labs: []labs.Lab{register.Lab()}, name: "lab", out: io.Discard, err: io.Discard,
		screen: terminal.Screen{Width: 80}, fakeCompose: startShop,
	}
}

// startWorker runs lab worker in this process until the test ends.
func startWorker(t *testing.T, args string) {
	var running sync.WaitGroup
	running.Go(func() { quietApp().run(t.Context(), strings.Fields("worker "+args)) })
	t.Cleanup(running.Wait)
}

func lastCampaign(t *testing.T) *campaign.Campaign {
	t.Helper()
	c, err := campaign.Read("store/latest")
	if err != nil || c.State != campaign.Finished || c.Runs != c.Seeds {
		t.Fatalf("%v: %+v", err, c)
	}
	return c
}

// wantSameRuns compares a campaign with the set in a store, and returns that set.
func wantSameRuns(t *testing.T, c *campaign.Campaign, store string) savedSet {
	t.Helper()
	sets, err := findSets([]string{store})
	if err != nil {
		t.Fatal(err)
	}
	s := sets[0]
	if s.Sum.Operations != c.Operations || !slices.Equal(s.Guarantees, c.Guarantees) || s.Verdict != c.Verdict {
		t.Errorf("one machine: %+v %+v\nworkers: %+v %+v", s.Sum.Operations, s.Guarantees, c.Operations, c.Guarantees)
	}
	return s
}

func TestShortCampaignEqualsLocalSet(t *testing.T) {
	t.Chdir(t.TempDir())
	url := startNATS(t)
	startWorker(t, url)
	for _, flags := range []string{"--seeds 12", "--seeds 3 --vary 5,12"} {
		args, alone := strings.Fields("run register --time 20s --rate 10 "+flags), t.TempDir()
		lab(t, append(args, "--store", alone)...)
		lab(t, append(args, "--workers", url)...)
		wantSameRuns(t, lastCampaign(t), alone)
	}
}

func TestCampaignShrinksOnlyNewFailures(t *testing.T) {
	t.Chdir(t.TempDir())
	url := startNATS(t)
	startWorker(t, url)
	run := "lab run register --nemesis power-loss:all --bug ack-before-sync --time 20s --seeds 7 --workers " + url
	typeShop(t, Failed, run)
	g := lastCampaign(t).Groups[0]
	typeShop(t, Failed, g.Cheapest.Command)
	put(t, "known/lost.yaml", g.Regression+"open: not fixed yet\n")
	typeShop(t, Held, run+" --known known")
	if g := lastCampaign(t).Groups[0]; g.Known == nil || g.Shrunk != "" {
		t.Errorf("the group is %+v", g)
	}
}

func TestWorkerTakesOnlyItsFingerprint(t *testing.T) {
	shop(t)
	url := startNATS(t)
	startWorker(t, url+" --name designs")
	startWorker(t, url+" app --name durable")
	startWorker(t, url+" app --set durable=no --name lossy --store kept")
	typeShop(t, Failed, "lab run app --set durable=no --nemesis kill --time 20s --seeds 4 --workers "+url)
	if by := lastCampaign(t).Workers; len(by) != 1 || by[0].Name != "lossy" {
		t.Errorf("the workers were %v", by)
	}
	if kept, _ := filepath.Glob("kept/*/*/run.json"); len(kept) == 0 {
		t.Error("the worker saved no failed run")
	}
}

func TestWorkerRefusesVariablesAndChangedFiles(t *testing.T) {
	shop(t)
	w := &worker{app: quietApp(), say: func(string) {}}
	w.flags.Files = []string{"app"}
	if err := w.resolve(t.Context()); err != nil {
		t.Fatal(err)
	}
	defer func() { w.flags.compose.Close() }()
	put(t, "app/client.sh", shopClient+"# edited\n")
	for run, want := range map[string]string{"{set: SECRET=x}": "cannot name --set", "{time: 1s}": "has changed"} {
		task := campaign.Task{Campaign: run, Run: "format: 1\nlab: shop\nrun: " + run, Seeds: 1}
		if _, err := w.task(t.Context(), task); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", run, err)
		}
	}
}

func TestCampaignUsageErrorsAreReported(t *testing.T) {
	shop(t)
	url := startNATS(t)
	for line, want := range map[string]string{
		"worker URL --set a=b":             "only to a worker with a compose file",
		"worker URL --on process":          "need a compose file or --bin",
		"worker URL app --bin x":           "--bin does not apply",
		"worker URL missing.yaml":          "missing.yaml",
		"worker URL --bin ./missing":       "missing",
		"worker URL --nats-creds no.creds": "credentials file no.creds",
		"run register --nats-ca ca.pem":    "need --workers",

		"run register --on process --workers URL":         "--part",
		"run app --nemesis upgrade:image=x --workers URL": "accepts no code",
	} {
		wantAll(t, typeShop(t, Usage, "lab "+strings.ReplaceAll(line, "URL", url)), want)
	}
}
