//go:build linux && (amd64 || arm64)

package compose

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/compose/internal/image/imagetest"
	"faultlab/nodes"
)

// withImage returns a compose file in which the Go service a receives the operations. In the further services, IMAGE
// stands for the image.
func withImage(image, services string) string {
	return "services:\n  a: {command: server}\n" + strings.ReplaceAll(services, "IMAGE", image) + setClient + "  nodes: a\n"
}

func busybox(t *testing.T) string { return imagetest.Busybox(t, v1.Config{}, nil) }

// secondsIn returns the number that a service has printed after a word.
func secondsIn(t *testing.T, run *labs.Run, id nodes.ID, word string) (seconds int) {
	t.Helper()
	_, after, _ := strings.Cut(logOf(run, id), " "+word+" ")
	if _, err := fmt.Sscan(after, &seconds); err != nil {
		t.Fatalf("%s did not print %s:\n%s", id, word, logOf(run, id))
	}
	return seconds
}

func TestAServiceRunsItsImageAsWritten(t *testing.T) {
	const entry = `#!/bin/sh
echo "args=$* user=$(id -un) dir=$PWD A=$A B=$B C=${C-unset} host=$HOSTNAME seed=$(cat /data/seed)"
trap 'echo interrupted; exit' INT
sleep 1000 & wait
`
	image := imagetest.Busybox(t, v1.Config{
		Entrypoint: []string{"/entry", "first"}, Cmd: []string{"default"}, Env: []string{"A=1", "B=2", "C=3"},
		WorkingDir: "/data", User: "nobody", Volumes: map[string]struct{}{"/data": {}}, StopSignal: "SIGINT",
	}, map[string]string{"/entry": entry, "/data/seed": "kept"})
	s, notes := loadSimulated(t, withImage(image, `
  plain: {image: IMAGE}
  changed: {image: IMAGE, command: other, user: root, working_dir: /tmp, environment: {B: two, C: null}}
  replaced: {image: IMAGE, entrypoint: /entry}`), nil)
	run := mustSimulate(t, s, 3*time.Second, "kill:plain:graceful=true")
	expectText(t, logOf(run, "plain"), "args=first default user=nobody dir=/data A=1 B=2 C=3 host=plain seed=kept", "interrupted")
	expectText(t, logOf(run, "changed"), "args=first other user=root dir=/tmp A=1 B=two C=unset host=changed")
	expectText(t, logOf(run, "replaced"), "args= user=nobody")
	if run.Verdict != history.Pass || len(notes) > 0 {
		t.Errorf("the verdict is %s, and the notes are %q", run.Verdict, notes)
	}
}

func TestMountKeepsPrivateModeUnlessComposeFileIsPrivate(t *testing.T) {
	key := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(key, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	service := `  db: {image: IMAGE, command: "sh -c 'stat -c mode=%a /key; sleep 1h'", volumes: ["` + key + `:/key"]}`
	text := withImage(busybox(t), service)
	for composeMode, want := range map[os.FileMode]string{0o644: "mode=600", 0o600: "mode=644"} {
		dir := withBinaries(t, map[string]string{"compose.yaml": text})
		if err := os.Chmod(filepath.Join(dir, "compose.yaml"), composeMode); err != nil {
			t.Fatal(err)
		}
		s, err := Load(t.Context(), []string{dir}, Options{Simulated: true})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		expectText(t, logOf(mustSimulate(t, s, time.Second), "db"), want)
	}
}

func TestAChangedImageChangesTheFingerprint(t *testing.T) {
	load := func(version string) *System {
		image := imagetest.Busybox(t, v1.Config{}, map[string]string{"/version": version})
		s, _ := loadSimulated(t, withImage(image, "  b: {image: IMAGE, command: sleep 1h}"), nil)
		return s
	}
	first, same, other := load("1"), load("1"), load("2")
	if changed := same.ChangedImages(first.Lab()); len(changed) > 0 || same.Fingerprint() != first.Fingerprint() {
		t.Errorf("a copy of the image has another fingerprint, or changes %v", changed)
	}
	if changed := other.ChangedImages(first.Lab()); !slices.Equal(changed, []string{"b"}) || other.Fingerprint() == first.Fingerprint() {
		t.Errorf("another image has the same fingerprint, or changes %v", changed)
	}
}

func TestImagesStartInTheOrderOfTheirDependencies(t *testing.T) {
	image := imagetest.Busybox(t, v1.Config{
		Healthcheck: &v1.HealthConfig{Test: []string{"CMD-SHELL", "test -e /ready"}, Interval: 2 * time.Second},
	}, nil)
	s, _ := loadSimulated(t, withImage(image, `
  db: {image: IMAGE, command: "sh -c 'date +began\\ %s; sleep 5; touch /ready; sleep 1h'"}
  job:
    image: IMAGE
    command: sh -c 'date +began\ %s; sleep 3; echo migrated >/out/state'
    volumes: ["v:/out"]
    depends_on: {db: {condition: service_healthy}}
  app:
    image: IMAGE
    command: sh -c 'date +began\ %s; cat /in/state; [ -e /again ] || { touch /again; exit 1; }; sleep 1h'
    restart: on-failure
    volumes: ["v:/in"]
    healthcheck: {test: [CMD, test, -e, /again]}
    depends_on: {job: {condition: service_completed_successfully}}
  hooked: {image: IMAGE, command: sleep 1h, post_start: [{command: sh -c 'echo $$A; touch /ready', environment: {A: hello}}]}
volumes: {v: {}}`), nil)
	run := mustSimulate(t, s, time.Second, "none")
	db, job, app := secondsIn(t, run, "db", "began"), secondsIn(t, run, "job", "began"), secondsIn(t, run, "app", "began")
	if job-db < 6 || job-db > 7 || app-job < 3 || app-job > 4 { // the third check is the first that passes
		t.Errorf("the job waited %d s, and the application waited %d s more", job-db, app-job)
	}
	expectText(t, logOf(run, "app"), "migrated", "restarting by its restart policy")
	expectText(t, logOf(run, "hooked"), "post_start: hello")
}

func TestAnImageThatDoesNotStartIsExplained(t *testing.T) {
	image := busybox(t)
	const sleeps = "command: sleep 1h, "
	for service, want := range map[string][]string{
		"hostname: x":              {"services.b: the image has no entry point and no command"},
		"command: missing":         {"service b exited with status 127", "missing"},
		"command: unshare -n true": {"service b exited with status 1", "A possible cause: b used"},
		sleeps + "user: unknown":   {"service b does not start", "unknown"},

		sleeps + "healthcheck: {test: echo no; exit 3, interval: 20s, retries: 1}": {
			"service b is unhealthy after 1m", "fails its health check with status 3", "health check: no",
		},
		sleeps + "healthcheck: {test: sleep 9, timeout: 5s, interval: 1s}":                 {"does not complete its health check within 5s"},
		sleeps + "post_start: [{command: 'false'}]":                                        {"failed in post_start: hook 1 exited with status 1"},
		sleeps + "}\n  c: {command: server, depends_on: {b: {condition: service_healthy}}": {"b has no health check"},
	} {
		dir := withBinaries(t, map[string]string{"compose.yaml": withImage(image, "  b: {image: IMAGE, "+service+"}")})
		s, err := Load(t.Context(), []string{dir}, Options{Simulated: true})
		if err == nil {
			_, err = simulate(s, 1, time.Second, "none")
			s.Close()
		}
		if !errors.As(err, new(*labs.Invalid)) {
			t.Fatalf("%s: %v", service, err)
		}
		expectText(t, err.Error(), want...)
	}
}

func TestAFaultRunsItsCommandsInAnImage(t *testing.T) {
	s, _ := loadSimulated(t, withImage(busybox(t), "  b: {image: IMAGE, command: sleep 1h}")+`  faults:
    slow-undo:
      - {on: b, user: nobody, exec: id -un, undo: "sh -c 'sleep 4; echo undone'"}
    failing:
      - {on: b, exec: "sh -c 'echo reason; exit 4'"}
    too-late:
      - {on: b, fault: kill}
      - {on: b, exec: "true"}
`, nil)
	run := mustSimulate(t, s, 6*time.Second, "slow-undo")
	expectText(t, logOf(run, "b"), "lab: id: nobody", "lab: sh: undone")
	if w := run.History.Windows[0]; !w.Took || w.End-w.Healing < 4*time.Second || run.Verdict != history.Pass {
		t.Errorf("the verdict is %s, and the window is %+v", run.Verdict, w)
	}
	for fault, want := range map[string]string{
		"failing": `sh in b exited with status 4: "reason"`, "too-late": "because the service is down or paused",
	} {
		w := mustSimulate(t, s, 6*time.Second, fault).History.Windows[0]
		if !w.Failed || !strings.Contains(w.Why, want) {
			t.Errorf("%s: the window is %+v", fault, w)
		}
	}
}

func TestGoServiceSupportsCommonHealthChecks(t *testing.T) {
	for test, want := range map[string]int{
		"[CMD, curl, -f, 'http://localhost:7000/']":          5,
		"wget -qO- localhost:7000 >/dev/null 2>&1 || exit 1": 5,
		"curl -s localhost:7000 | grep -q 200":               5,
		"curl localhost:7000":                                2,
		"nc -z localhost 7000":                               2,
		"[CMD, /app/server, check]":                          2,
		"[CMD, pg_isready]":                                  2,
	} {
		s, notes := loadSimulated(t, `services:
  a: {command: server, depends_on: {slow: {condition: service_healthy}}}
  slow:
    command: server -delay 2s -warm-up 5s
    healthcheck:
      interval: 300ms
      test: `+test+setClient+"  nodes: a", nil)
		run := mustSimulate(t, s, time.Second, "none")
		if waited := (secondsIn(t, run, "a", "at") - secondsIn(t, run, "slow", "at")) / 1000; waited != want {
			t.Errorf("%s: the dependent service waited %d s, want %d s", test, waited, want)
		}
		reported := strings.Contains(fmt.Sprint(s.file.Ignored), "services.slow.healthcheck")
		if reported != strings.Contains(test, "pg_isready") || len(notes) > 0 {
			t.Errorf("%s: the notes are %q", test, notes)
		}
	}
}

func TestGoServiceStartsAlthoughItsHealthCheckNeverPasses(t *testing.T) {
	for _, limit := range []string{"", "\n  start_within: 5s"} {
		s, _ := loadSimulated(t, `services:
  a: {command: server, depends_on: {b: {condition: service_healthy}}}
  b: {command: server, healthcheck: {test: curl localhost, interval: 4s, retries: 1}}`+setClient+"  nodes: a"+limit, nil)
		var notes []string
		s.options.Note = func(text string) { notes = append(notes, text) }
		run := mustSimulate(t, s, time.Second, "none")
		expectText(t, logOf(run, "b"), "connection refused", "fails its health check with status 1")
		expectText(t, strings.Join(notes, "\n"), "services.b: the health check did not pass")
		if run.Verdict != history.Pass {
			t.Errorf("the verdict is %s: %s", run.Verdict, run.Reason)
		}
	}
}

func TestAllOmitsFaultWhoseCommandCannotRun(t *testing.T) {
	s, _ := loadSimulated(t, "services: {a: {command: server}}"+setClient+"  faults: {foreign: [{on: a, exec: pg_ctl promote}]}", nil)
	for seed := range uint64(3) {
		run, err := simulate(s, seed, 10*time.Second, "all")
		if err != nil {
			t.Fatal(err)
		}
		if log := logOf(run, "a"); strings.Contains(log, "pg_ctl") || run.Verdict != history.Pass {
			t.Errorf("seed %d: the verdict is %s (%s), and the log is:\n%s", seed, run.Verdict, run.Reason, log)
		}
	}
}

func TestAGoServiceSleepsBeforeItsProgramAndRunsOnlyKnownCommands(t *testing.T) {
	s, _ := loadSimulated(t, `services:
  a: {command: server}
  late: {command: "sh -c 'sleep 3 && exec server'"}`+setClient+`  nodes: a
  faults:
    own: [{on: a, exec: server check}]
    foreign: [{on: a, exec: pg_ctl promote}]
`, nil)
	run := mustSimulate(t, s, 4*time.Second, "own")
	if waited := secondsIn(t, run, "late", "at") - secondsIn(t, run, "a", "at"); waited < 2900 || waited > 3100 {
		t.Errorf("the program started after %d ms", waited)
	}
	expectText(t, logOf(run, "a"), "lab: server exited with status 0")
	_, err := simulate(s, 1, 4*time.Second, "foreign")
	expectText(t, fmt.Sprint(err), "action 1 cannot run in a", "not pg_ctl")
}

func TestAHarnessRunsItsCommandsInImages(t *testing.T) {
	const sdk = `#!/bin/sh
send() { echo "$1" >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl; }
`
	const template = "/opt/antithesis/test/v1/t/"
	image := imagetest.Busybox(t, v1.Config{}, map[string]string{
		"/setup": sdk + `sleep 2; touch /set-up; send '{"antithesis_setup":{"status":"complete"}}'; exec sleep 1h`,

		template + "first_a":                 "#!/bin/sh\nmv /set-up /prepared",
		template + "parallel_driver_endless": "#!/bin/sh\necho driving; $ANTITHESIS_STOP_FAULTS 1; (sleep 8; touch /survived) & wait",
		template + "anytime_prepared":        "#!/bin/sh\ntest -e /prepared",
		template + "eventually_alone": sdk + `sleep 9; test ! -e /survived || exit 1
send '{"antithesis_assert":{"assert_type":"always","must_hit":true,"hit":true,"condition":'$HOLDS',"id":"a","message":"it holds"}}'`,
	})
	for holds, want := range map[string]string{"true": "it-holds pass", "false": "it-holds fail"} {
		s, _ := loadSimulated(t, fmt.Sprintf(`services:
  db: {command: server}
  driver: {image: %q, command: /setup, environment: {HOLDS: %q}}`, image, holds), nil)
		run := mustSimulate(t, s, 3*time.Second, "none")
		var verdicts []string
		for _, g := range run.Results().Guarantees {
			verdicts = append(verdicts, g.Name+" "+g.Verdict.String())
		}
		expectText(t, strings.Join(verdicts, ", "), want, "no-crashes pass", "first_a pass", "anytime_prepared pass",
			"eventually_alone pass", "parallel_driver_endless unknown")
		expectText(t, string(run.Output), "== parallel_driver_endless in driver", "driving")
		expectText(t, logOf(run, "driver"), "requests 1s without faults")
		if again := mustSimulate(t, s, 3*time.Second, "none"); fmt.Sprint(again.History.Events) != fmt.Sprint(run.History.Events) {
			t.Error("the same seed gave other events")
		}
	}
}

func TestImagesThatHangAtStartAreReportedAndKeepTheirLogs(t *testing.T) {
	const service = `  b:
    image: IMAGE
    command: sh -c 'echo no quorum; while sleep 0.01; do true; done'
    healthcheck: {test: [CMD, "false"], interval: 1m}`
	s, _ := loadSimulated(t, withImage(busybox(t), service)+"  start_within: 1h\n", nil)
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	s.slow.longest = -slowAfter // the first look reports
	s.options.Slow = func(text string) {
		if strings.Contains(text, "for b, which") && strings.Contains(text, "its last line: no quorum") {
			interrupt()
		}
	}
	run, err := labs.Do(ctx, s.Lab(), labs.Options{Time: time.Second, Nemesis: []string{"none"}, On: "sim"}.With(s))
	if err != nil || !run.Stopped || run.Verdict != history.Undetermined {
		t.Fatalf("got %+v, %v", run, err)
	}
	expectText(t, logOf(run, "b"), "no quorum")
}
