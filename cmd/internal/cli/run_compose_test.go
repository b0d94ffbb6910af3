package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"encoding/xml"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"faultlab/cmd/internal/junit"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/runspec"
	"faultlab/cmd/internal/terminal"
	"faultlab/internal/flagtext"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/wire"
)

// Most of these tests need no Docker: the simulator stands in for the containers and the client.

const shopFile = `name: shop
services:
  db1: &db {image: "127.0.0.1:1/db", volumes: [/data], environment: {PASSWORD: "${SECRET:-}"}}
  db2: *db
  db3: *db
x-lab:
  workload: set
  client: [sh, client.sh, "${SECRET:-}"]
  set: {password: "${SECRET:-}", durable: "yes"}
  faults:
    vacuum: [{on: db1, exec: [vacuum, "${SECRET:-none}"]}]
`

// shopClient only answers the request for its functions.
const shopClient = `while read -r line; do
  echo '{"id":'"$(echo "$line" | sed 's/.*"id":\([0-9]*\).*/\1/')"',"ok":["add","read"]}'
done
`

// shop changes to a new folder with the compose file app/compose.yaml.
func shop(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("SECRET", "hunter2")
	put(t, "app/compose.yaml", shopFile)
	put(t, "app/client.sh", shopClient)
}

func put(t *testing.T, path, text string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o777), os.WriteFile(path, []byte(text), 0o666)); err != nil {
		t.Fatal(err)
	}
}

// A shopNode serves a set that all nodes share. With --set durable=no, a restart empties the set. With --set db3=down, db3
// throws exceptions.
type shopNode struct {
	spec    nodes.Spec
	values  *[]int64
	started map[nodes.ID]bool
}

func (n shopNode) Start(env nodes.Env) {
	if n.started[env.ID()] && n.spec.Settings["durable"] == "no" {
		env.Logf("found an empty data directory")
		*n.values = nil
	}
	n.started[env.ID()] = true
}

func (n shopNode) Wake(nodes.Env, string) {}

func (n shopNode) Receive(env nodes.Env, m nodes.Message) {
	body := func(name string) reflect.Value {
		i := slices.IndexFunc(n.spec.System.Bodies, func(b any) bool { return reflect.TypeOf(b).Name() == name })
		return reflect.New(reflect.TypeOf(n.spec.System.Bodies[i])).Elem()
	}
	switch in := reflect.ValueOf(m.Body); {
	case n.spec.Settings[string(env.ID())] == "down":
		env.Send(m.From, wire.Error{Code: wire.Crash, Text: "OSError: request " + string(m.From) + ": connection refused"})
	case in.Type().Name() == "add":
		*n.values = append(*n.values, in.Field(0).Int())
		env.Send(m.From, body("acknowledged").Interface())
	default:
		reply := body("elements")
		reply.Field(0).Set(reflect.ValueOf(slices.Sorted(slices.Values(*n.values))))
		env.Send(m.From, reply.Interface())
	}
}

func startShop(spec nodes.Spec) (labs.Cluster, error) {
	node := shopNode{spec, new([]int64), map[nodes.ID]bool{}}
	spec.System.New = func(string) nodes.Node { return node }
	return sim.Start(spec)
}

// typeWith types a command line whose compose files are started by start, checks its exit status, and returns all output.
func typeWith(t *testing.T, ctx context.Context, start func(nodes.Spec) (labs.Cluster, error), want int, line string) string {
	t.Helper()
	var out bytes.Buffer
	a := &app{labs: []labs.Lab{register.Lab()}, name: "lab", out: &out, err: &out, screen: terminal.Screen{Width: 80}, fakeCompose: start}
	if got := a.run(ctx, strings.Fields(line)[1:]); got != want {
		t.Fatalf("%s: status %d, want %d\n%s", line, got, want, &out)
	}
	return out.String()
}

func typeShop(t *testing.T, want int, line string) string {
	t.Helper()
	return typeWith(t, t.Context(), startShop, want, line)
}

// lineAfter returns the rest of the line that starts with the prefix.
func lineAfter(t *testing.T, out, prefix string) string {
	t.Helper()
	found := regexp.MustCompile(`(?m)^` + prefix + ` *(.*)$`).FindStringSubmatch(out)
	if found == nil {
		t.Fatalf("no line starts with %q:\n%s", prefix, out)
	}
	return found[1]
}

func wantAll(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(phrase.OneLine(text), part) {
			t.Errorf("%q is missing in:\n%s", part, text)
		}
	}
}

const losingRun = "lab run app --nemesis kill,pause,partition --time 40s --rate 30 --set durable=no"

func TestInvalidComposeRunIsReported(t *testing.T) {
	shop(t)
	put(t, "empty/README", "")
	put(t, "bare.yaml", "services:\n  db: {image: 127.0.0.1:1/db}\n")
	for args, want := range map[string]string{
		"compse.yaml":               "compse.yaml",
		"app/missing":               "app/missing",
		"apq":                       "apq: no such file",
		"empty":                     "empty",
		"bare.yaml":                 "no workload is named",
		"app --nodes 5":             "--nodes does not apply to a compose file",
		"app --bug x":               "--bug does not apply",
		"app --bin x":               "--bin does not apply",
		"app --image x":             "--image does not apply",
		"app --on process":          "on docker or on sim",
		"app --timeout 0s":          "between 1ms and 10m",
		"app --set durable":         "NAME=VALUE",
		"app --workload sett":       `--workload: unknown workload "sett"`,
		"app --workload counter.go": "unknown workload",
		"app --workload lin-kv":     "write",
		"app --consistency causal":  "eventual, strong",
		"app --nemesis kil":         "kil",
		"app --nemesis kill, pause": "no space may follow",
		"app --check Z9":            "Z9",
		"app --disk-model zfs":      "ext4, strict",
		"app --":                    "no command follows",
		"register --timeout 1s":     "only to a compose file",
	} {
		out := typeShop(t, Usage, "lab run "+args)
		if wantAll(t, out, want); strings.Contains(out, "unknown lab") {
			t.Errorf("%s: a path was taken for a lab: %s", args, out)
		}
	}
	if _, err := os.Stat("store"); err == nil {
		t.Error("a refused run made a store")
	}
}

func TestAPlanOfAComposeFileIsPrintedWithoutContainers(t *testing.T) {
	shop(t)
	plan := typeWith(t, t.Context(), nil, Held, "lab run app --nemesis kill,partition,power-loss --time 30s --print-plan")
	wantAll(t, plan, "kind: kill", "kind: power-loss", "db")
	put(t, "plan.yaml", plan)
	wantAll(t, typeShop(t, Held, "lab run app/compose.yaml --plan plan.yaml --time 30s --rate 30"), "compose-shop", "power-loss")
}

func TestAFailedComposeRunFitsOnAScreenAndItsCommandsWork(t *testing.T) {
	shop(t)
	out := typeShop(t, Failed, losingRun+" --timeout 1s")
	lines := strings.Split(strings.TrimSpace(out), "\n")
	wide := func(line string) bool {
		return utf8.RuneCountInString(line) > 80 && !strings.HasPrefix(line, "repeat it:")
	}
	result := slices.DeleteFunc(slices.Clone(lines), isProgressLine)
	if len(result) > screenLines || slices.ContainsFunc(lines, wide) {
		t.Errorf("%d lines:\n%s", len(lines), out)
	}
	again := lineAfter(t, out, "repeat it:")
	wantAll(t, again, "lab run app ", "--timeout 1s", "--set durable=no")
	typeShop(t, Failed, again)
	wantAll(t, typeShop(t, Failed, "lab replay"), "the same faults", "durable=no")

	shrunk := typeShop(t, Failed, lineAfter(t, out, "next:"))
	wantAll(t, shrunk, "attempt 1:", "with 1 fault (kill)", "1 fault: kill")
	wantAll(t, strings.Join(strings.Fields(shrunk), " "), " to 1, fault phase from 40s")
	typeShop(t, Failed, lineAfter(t, shrunk, "next:"))
	typeShop(t, Failed, "lab regress regress")
}

func TestASavedComposeRunNeedsOnlyItsFolder(t *testing.T) {
	shop(t)
	folder := lineAfter(t, typeShop(t, Failed, losingRun), "run folder:")
	typeShop(t, Held, "lab run app --nemesis kill --time 10s --rate 30 --set password=b --seeds 4 --part 1/2 --store parts/1")
	typeShop(t, Held, "lab run app --nemesis kill --time 10s --rate 30 --set password=b --seeds 4 --part 2/2 --store parts/2")
	if err := os.RemoveAll("app"); err != nil {
		t.Fatal(err)
	}
	filepath.WalkDir(".", func(path string, _ fs.DirEntry, _ error) error {
		if text, _ := os.ReadFile(path); bytes.Contains(text, []byte("hunter2")) {
			t.Errorf("%s has a value from the environment", path)
		}
		return nil
	})
	offline := func(want int, line string) string {
		return typeWith(t, t.Context(), func(nodes.Spec) (labs.Cluster, error) { panic("started") }, want, line)
	}
	wantAll(t, offline(Failed, "lab check"), "the same results as in the saved run", "lab replay "+folder)
	page, err := os.ReadFile(strings.TrimSpace(offline(Held, "lab report")))
	if err != nil {
		t.Fatal(err)
	}
	wantAll(t, string(page), "Server logs around the failure", "found an empty data directory")
	wantAll(t, offline(Held, "lab export"), ":f :add")
	wantAll(t, offline(Held, "lab summary parts"), "compose-shop", "no-lost-writes")
	wantAll(t, offline(Failed, "lab check --format markdown"), "compose-shop", "no-lost-writes")
	wantAll(t, offline(Failed, "lab check --format github"), "::error title=compose-shop seed 1")
	var suite junit.Suite
	if err := xml.Unmarshal([]byte(offline(Failed, "lab check --format junit")), &suite); err != nil || suite.Failures == 0 {
		t.Errorf("JUnit: %+v, %v", suite, err)
	}
	var results struct{ Lab, Verdict string }
	if err := json.Unmarshal([]byte(offline(Failed, "lab check --format json")), &results); err != nil || results.Verdict != "fail" {
		t.Errorf("JSON: %+v, %v", results, err)
	}
	wantAll(t, offline(Usage, "lab replay"), "compose.yaml")
}

func TestRunsAndRegressionsOfAComposeFileWorkInAnotherClone(t *testing.T) {
	shop(t)
	folder := lineAfter(t, typeShop(t, Failed, losingRun), "run folder:")
	typeShop(t, Failed, "lab shrink --attempts 0 --save app/regress/lost")
	here, err := os.Getwd()
	clone := t.TempDir()
	if err := errors.Join(err, os.Rename("app", filepath.Join(clone, "app"))); err != nil {
		t.Fatal(err)
	}
	t.Chdir(clone)
	typeShop(t, Failed, "lab replay "+filepath.Join(here, folder))
	t.Chdir("app")
	wantAll(t, typeShop(t, Failed, "lab regress ."), "1 regression: 1 fail") // the compose file is no regression
	text, err := os.ReadFile("regress/lost.yaml")
	if err != nil {
		t.Fatal(err)
	}
	wantAll(t, string(text), "compose: [../compose.yaml]")
	put(t, "regress/lost.yaml", strings.Replace(string(text), "durable=no", "durable=yes", 1))
	wantAll(t, typeShop(t, Held, "lab regress regress"), "1 pass")
}

func TestOnlyTheCommandLineGrantsHostAccess(t *testing.T) {
	shop(t)
	put(t, "app/compose.yaml", strings.Replace(shopFile, "volumes:", "privileged: true, volumes:", 1))
	wantAll(t, typeShop(t, Usage, losingRun), "--allow-host-access")
	out := typeShop(t, Failed, losingRun+" --allow-host-access")
	wantAll(t, lineAfter(t, out, "repeat it:"), "--allow-host-access")
	wantAll(t, lineAfter(t, out, "next:"), "--allow-host-access")
	typeShop(t, Failed, "lab shrink --attempts 0 --budget 0 --save lost")
	for _, line := range []string{"lab replay", "lab shrink", "lab shrink --attempts 0 --save measured", "lab regress lost.yaml"} {
		wantAll(t, typeShop(t, Usage, line), "privileged", "--allow-host-access")
	}
	typeShop(t, Failed, "lab replay --allow-host-access")
	typeShop(t, Failed, "lab regress lost.yaml --allow-host-access")

	const head = "format: 1\nlab: compose-shop\ncompose: [app/compose.yaml]\n"
	put(t, "grant.yaml", head+"run: {allow-host-access: true}\n")
	wantAll(t, typeShop(t, Usage, "lab regress grant.yaml"), "a file cannot grant host access")
	put(t, "command.yaml", head+"args: [touch, touched]\n")
	wantAll(t, typeShop(t, Usage, "lab regress command.yaml"), "touch touched", "--allow-host-access")
}

func TestManyUnknownOutcomesAreExplained(t *testing.T) {
	shop(t)
	put(t, "app/compose.override.yaml", "x-lab: {set: {db1: up, db2: up, db3: up}}")
	out := typeShop(t, Unknown, "lab run app --nemesis none --time 5s --set db1=down,db2=down,db3=down")
	wantAll(t, out, "most common causes of unknown outcomes")
	if len(regexp.MustCompile(`(?m)^ +\d+  OSError`).FindAllString(out, -1)) != 1 {
		t.Errorf("exceptions that differ only in numbers are not counted together:\n%s", out)
	}
	if out := typeShop(t, Held, "lab run app --nemesis none --time 5s"); strings.Contains(out, "most common") {
		t.Errorf("a run without errors lists some:\n%s", out)
	}
}

// failingCluster is a cluster whose client fails after three seconds.
type failingCluster struct {
	labs.Cluster
	observer nodes.Observer
}

func (c failingCluster) Run(until time.Duration) error {
	if until < 3*time.Second {
		return c.Cluster.Run(until)
	}
	c.observer.Log(c.Now(), "db2", "last words")
	return &labs.Invalid{Err: errors.New("the client exited")}
}

func TestAnErrorInTheMiddleOfAComposeRunLeavesTheLogs(t *testing.T) {
	shop(t)
	start := func(spec nodes.Spec) (labs.Cluster, error) {
		c, err := startShop(spec)
		return failingCluster{c, spec.Observer}, err
	}
	for _, flags := range []string{"", " --seeds 2"} {
		out := typeWith(t, t.Context(), start, Usage, "lab run app --nemesis none"+flags)
		log, err := os.ReadFile(filepath.Join(lineAfter(t, out, "logs:"), "nodes/db2/log"))
		if err != nil {
			t.Fatal(err)
		}
		wantAll(t, out+string(log), "the client exited", "last words")
	}
}

func TestAnInterruptDuringStartUpKeepsOnlyEarlierSeeds(t *testing.T) {
	shop(t)
	interrupted := func(flags string, at int) string {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		return typeWith(t, ctx, func(spec nodes.Spec) (labs.Cluster, error) {
			if at--; at > 0 {
				return startShop(spec)
			}
			stop()
			return nil, ctx.Err()
		}, Unknown, "lab run app --nemesis none --time 5s"+flags)
	}
	wantAll(t, interrupted("", 1), "interrupted; nothing was written")
	wantAll(t, interrupted(" --seeds 5", 2), "1 passed", "interrupted")
	if saved, _ := filepath.Glob("store/*/*/run.json"); len(saved) > 0 {
		t.Errorf("runs were saved: %v", saved)
	}
}

// interruptedStart returns a context, and a start function that logs a line and then ends that context.
func interruptedStart(t *testing.T) (context.Context, func(nodes.Spec) (labs.Cluster, error)) {
	ctx, stop := context.WithCancel(t.Context())
	return ctx, func(spec nodes.Spec) (labs.Cluster, error) {
		if ctx.Err() == nil {
			spec.Observer.Log(0, "db2", "waiting for a peer")
		}
		stop()
		return nil, ctx.Err()
	}
}

func wantStartUpLog(t *testing.T, out string) {
	t.Helper()
	logs, _ := filepath.Glob("store/*/*/nodes/db2/log")
	if len(logs) != 1 {
		t.Fatalf("the saved logs are %v:\n%s", logs, out)
	}
	log, _ := os.ReadFile(logs[0])
	wantAll(t, out+string(log), "store/", "waiting for a peer")
}

func TestAnInterruptDuringStartUpSavesTheLogs(t *testing.T) {
	for _, line := range []string{"lab run app", "lab run app --seeds 5"} {
		shop(t)
		ctx, start := interruptedStart(t)
		wantStartUpLog(t, typeWith(t, ctx, start, Unknown, line))
	}
}

func TestAnInterruptDuringStartUpSavesTheLogsOfLabUp(t *testing.T) {
	shop(t)
	ctx, start := interruptedStart(t)
	var out bytes.Buffer
	u := &upSession{app: &app{out: &out, err: &out, fakeCompose: start}, flags: &upFlags{}}
	u.flags.Files, u.flags.store = []string{"app"}, "store"
	system, o, err := u.loadUp(ctx, u.flags)
	if err != nil {
		t.Fatal(err)
	}
	defer system.Close()
	u.lab = system.Lab()
	if err := u.openStore(); err != nil {
		t.Fatal(err)
	}
	ending, _ := u.conclude(labs.Do(ctx, u.lab, o))
	wantStartUpLog(t, ending.Text)
}

func TestComposeCommandIsShrunkAndRunAsARegression(t *testing.T) {
	inWebProject(t, false)
	const script = `while fetch web:8080; do sleep 0.1; done; exit 3`
	expectOutput(t, Failed, underKill(script), "--allow-host-access")
	expectOutput(t, Failed, strings.Fields("shrink --attempts 1 --budget 0 --save regress/down --allow-host-access"), "the same violation")
	expectOutput(t, Usage, []string{"regress", "regress"}, "--allow-host-access")
	expectOutput(t, Failed, []string{"regress", "regress", "--allow-host-access"}, "exited with status 3")
}

func TestValuesOfSetMayHaveCommasAndQuotes(t *testing.T) {
	read := func(text string) map[string]string {
		var words []string
		(*runspec.List)(&words).Set(text)
		set, err := variables(words)
		if err != nil {
			t.Fatal(err)
		}
		return set
	}
	want := map[string]string{"names": `ANY 1 ("a",b)`, "empty": "", "url": "x?a=b"}
	if got := read(`names=ANY 1 ("a",b),empty=, url=x?a=b`); !maps.Equal(got, want) {
		t.Errorf("got %q", got)
	}
	want["peers"] = "a=1,b=2"
	if got := read(flagtext.Join(labs.NewSettings(want).Words())); !maps.Equal(got, want) {
		t.Errorf("after joining: %q", got)
	}
}

func TestAPlanIsPrintedWithoutBuildingAnImage(t *testing.T) {
	t.Chdir(t.TempDir())
	const services = "services:\n  db: {build: {dockerfile_inline: NONSENSE}}\n  tests: {build: {dockerfile_inline: NONSENSE}}\n"
	for _, settings := range []string{"", "x-lab: {workload: set, client: {service: tests, command: client}}\n"} {
		put(t, "compose.yaml", services+settings)
		wantAll(t, typeWith(t, t.Context(), nil, Held, "lab run compose.yaml --nemesis kill --print-plan"), "kind: kill")
	}
}

func TestHarmlessIgnoredSettingIsPrintedOnlyWithAPlan(t *testing.T) {
	shop(t)
	put(t, "app/compose.yaml", shopFile+"networks: {default: {enable_ipv6: true}}\n")
	const run = "lab run app --nemesis kill --time 30s --rate 30"
	for line, want := range map[string]int{run: 0, run + " --print-plan": 1} {
		out := typeShop(t, Held, line)
		if n := strings.Count(out, "networks.enable_ipv6"); n != want {
			t.Errorf("%s names the setting %d times:\n%s", line, n, out)
		}
	}
}

func TestMisspeltVariableRefusesTheRun(t *testing.T) {
	shop(t)
	wantAll(t, typeShop(t, Usage, "lab run app --nemesis kill --set bgu=true"), `--set "bgu": the compose file has no such variable`)
}
