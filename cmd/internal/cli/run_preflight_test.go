package cli

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"faultlab/cmd/internal/regression"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nodes"
)

// withoutRealRuntimes makes the test fail if it starts a process or a container.
func withoutRealRuntimes(t *testing.T) {
	t.Setenv("DOCKER_HOST", "unix://"+t.TempDir()+"/absent.sock") // starting an image gives another exit status
	original := runtimes
	t.Cleanup(func() { runtimes = original })
	runtimes = slices.Clone(runtimes)
	never := func(nodes.Spec) (labs.Cluster, error) { panic("a cluster was started") }
	for i := range runtimes {
		if runtimes[i].real {
			runtimes[i].start = never
		}
	}
}

func TestPreflightRejectsInvalidRunBeforeStart(t *testing.T) {
	t.Chdir(t.TempDir())
	withoutRealRuntimes(t)
	const head = "format: 1\nlab: register\n"
	for name, text := range map[string]string{
		"nobody.yaml": "format: 1\nfaults:\n- {kind: kill, at: 1s, for: 1s, nodes: [nobody]}\n",
		"clock.yaml":  head + "run: {image: 'x:1', nemesis: clock}\n",
		"nodes.yaml":  head + "run: {nodes: 999999}\n",
		"tab.yaml":    head + "run:\n\tseed: 1\n",
	} {
		if err := os.WriteFile(name, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		args   string
		status int
		want   string
	}{
		{"run register --image x:1 --nemesis clock", Cannot, "clock: the fault is not supported"},
		{"run register --image x:1 --nemesis kill,disk:rollback --seeds 3", Cannot, "disk:rollback: "},
		{"run register --on docker --nemesis membership --for 1m", Cannot, "does not support membership changes"},
		{"run register --on docker --nemesis slow:spread=pareto", Cannot, "for a delay distribution"},
		{"run register --on process --nemesis steps", Cannot, "cannot observe protocol steps"},
		{"run register --on process --nemesis upgrade:bin=./missing", Usage, "missing"},
		{"run register --on docker --nemesis pause:for=20s --time 10s", Usage, "use --time 20s or more"},
		{"run register --on docker --plan nobody.yaml", Usage, `no node or role "nobody"`},
		{"run register --nemesis swarm:for=3s", Usage, "swarm takes no options"},
		{"run register --nodes 999999", Usage, "--nodes 999999: the limit is 1000"},
		{"run register --seeds 2000000000", Usage, "the limit is 1000000000"},
		{"run register --disk-model strict", Usage, "has no effect on the built-in nodes"},
		{"run register --image x:1 --disk-model xfs", Usage, `unknown model "xfs"`},
		{"regress clock.yaml", Cannot, "clock.yaml: clock: the fault is not supported"},
		{"regress nodes.yaml", Usage, "the limit is 1000"},
		{"regress tab.yaml", Usage, "tab.yaml:4: the line is indented with a tab"},
	} {
		if status, _, err := lab(t, strings.Fields(c.args)...); status != c.status || !strings.Contains(err, c.want) {
			t.Errorf("%s: status %d: %s", c.args, status, err)
		}
	}
}

func TestRegressionParsingToleratesEditorArtifacts(t *testing.T) {
	text := "\ufeffformat: 1 \r\nlab: register\r\nrun:\r\n  seed: '7'\r\n  image: x:1\r\n  disk-model: strict\r\n"
	r, err := regression.Parse("x.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	a := &app{name: "lab", labs: []labs.Lab{register.Lab()}}
	l, o, f, err := (&regressionRun{File: r}).options(a, "x.yaml", nil)
	if err != nil || o.Seed != 7 || o.DiskModel != "strict" {
		t.Fatalf("%+v, %v", o, err)
	}
	if command := a.commandOf(l, f); !strings.Contains(command, "--disk-model strict") {
		t.Error(command)
	}
}

func TestAnInterruptEndsAReadThatBlocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, interrupt := context.WithCancel(context.Background())
		release := make(chan struct{})
		defer close(release)
		err := interruptible(ctx, func() error {
			interrupt()
			<-release
			return nil
		})
		if exitStatus(err) != Unknown {
			t.Errorf("%v", err)
		}
	})
}

func TestOnlyRunsWithoutTimeAreLongAndCommandsSaySo(t *testing.T) {
	a := &app{name: "lab", labs: []labs.Lab{register.Lab()}}
	for flags, want := range map[string]struct {
		long   bool
		ending string
	}{
		"seed: 1":              {true, "--seed 1"},
		"nemesis: kill":        {false, "--seed 1"},
		"time: 1m":             {false, "--time 1m"},
		"time: 2m, long: true": {true, "--time 2m --long"},
	} {
		r, err := regression.Parse("x.yaml", []byte("format: 1\nlab: register\nrun: {"+flags+"}\n"))
		if err != nil {
			t.Fatal(err)
		}
		l, o, f, err := (&regressionRun{File: r}).options(a, "x.yaml", nil)
		if err != nil || o.Long != f.Given("long") {
			t.Fatalf("%s: the regression has Long = %t: %v", flags, o.Long, err)
		}
		err = a.allowLong(l, &f, &o)
		command := a.commandOf(l, f)
		if err != nil || o.Long != want.long || !strings.HasSuffix(command, want.ending+" --knobs default") {
			t.Errorf("%s: Long = %t, command %q: %v", flags, o.Long, command, err)
		}
	}
}
