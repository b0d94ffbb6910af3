package databases

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd"
	"faultlab/labs"
	"faultlab/labs/maelstrom"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

// The images of these tests are built around this very program, which is a lab if its first argument is a command of one.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		os.Exit(cmd.Main(Labs()...))
	}
	os.Exit(m.Run())
}

// One short run shows that a server that is installed can be started, lose power, and be judged.
func TestSmokeRedisLosesPower(t *testing.T) {
	if os.Getenv("LAB_DOCKER") == "" {
		t.Skip("LAB_DOCKER is not set: make test-docker")
	}
	if _, err := exec.LookPath("redis-server"); err != nil {
		t.Skip("*** SKIPPED, THE RUN OF A DATABASE: redis-server is not installed")
	}
	if m, err := docker.Check(t.Context()); err != nil || !m.Kernel.Power {
		t.Skipf("*** SKIPPED, THE RUN OF A DATABASE: %v %s", err, m.Kernel.NoPower)
	}
	for sync, fsync := range map[string]string{"always": "kept", "everysec": nodes.Ignored} {
		lab := Redis()
		set, err := lab.System.Server.Set([]string{"appendfsync=" + sync, "fsync=" + fsync})
		if err != nil {
			t.Fatal(err)
		}
		run, err := labs.Do(context.Background(), lab, labs.Options{
			Seed: 1, Time: 8 * time.Second, Nemesis: []string{"power-loss"}, On: "docker", Real: true, Settings: labs.NewSettings(set),
			Start: func(s nodes.Spec) (labs.Cluster, error) {
				c, err := docker.StartServer(s)
				if err != nil {
					return nil, err
				}
				return c.Powered(), nil
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		for _, j := range run.Judged {
			excused := fsync == nodes.Ignored && j.Verdict == history.Undetermined && len(run.History.Stalls) > 0
			if lost := fsync == nodes.Ignored; j.ID == "V1" && !excused && (j.Verdict == history.Fail) != lost {
				t.Errorf("%s, fsync %s: %s: %s", sync, fsync, j.Verdict, j.Reason)
			}
		}
	}
}

func TestSettingsMatchServerOptions(t *testing.T) {
	s := Redis().System.Server
	set, err := s.Set([]string{" appendfsync = always "})
	if err != nil || set["appendfsync"] != "always" || set[nodes.Fsync] != "kept" || fmt.Sprint(s.Words(set)) != "[appendfsync=always]" {
		t.Errorf("%v %v", set, err)
	}
	for word, want := range map[string]string{
		"sync=always": `unknown setting "sync"; the settings are appendfsync, fsync`, "appendfsync": "appendfsync has no value", "appendfsync=often": `everysec or always or no, not "often"`,
	} {
		if _, err := s.Set([]string{word}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", word, err)
		}
	}
}

func TestGuaranteesDependOnSettings(t *testing.T) {
	for _, l := range Labs() {
		top, err := l.Topology(0)
		if err != nil {
			t.Fatal(err)
		}
		for _, g := range l.Promises(top, labs.Demands{}) {
			if g.ID == "" || g.Checker == nil || len(g.Under) == 0 {
				t.Errorf("%s promises %+v", l.Name, g)
			}
		}
	}
	if _, err := Redis().Topology(3); err == nil {
		t.Error("Redis has three nodes")
	}
	durable := func(sync string) (statement string) {
		for _, g := range Postgres().Promises(nodes.Topology{Members: []nodes.Member{{ID: "n0"}}}, labs.Demands{Settings: labs.NewSettings(map[string]string{"synchronous_commit": sync})}) {
			if g.ID == "V1" {
				statement = g.Statement
			}
		}
		return statement
	}
	if durable("on") == durable("off") || !strings.Contains(durable("off"), "600ms") {
		t.Errorf("%q, %q", durable("on"), durable("off"))
	}
}

func TestListTransactionReadsItsOwnAppends(t *testing.T) {
	steps := []maelstrom.Step{{reads, "1", "null"}, {`"append"`, "1", "7"}, {`"append"`, "1", "8"}, {reads, "1", "null"}, {reads, "2", "null"}}
	done, written := newLists(steps).do(steps)
	if got := fmt.Sprint(done, written); got != `[["r" 1 null] ["append" 1 7] ["append" 1 8] ["r" 1 [7,8]] ["r" 2 null]] [1]` {
		t.Error(got)
	}
}

func TestADatabaseOffersNothingForExternalNodes(t *testing.T) {
	for _, l := range Labs() {
		if l.Protocol != nil || l.Internal.WithVariant != nil {
			t.Errorf("%s inherits the protocol or the variants of its workload", l.Name)
		}
	}
}
