package cli

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/cmd/internal/hitrate"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nodes"
)

const unmeasuredFile = `# A comment.
format: 1
lab: register
promise: R1
run: {seed: 1, seeds: 2, time: 3s, calm: 2s}
faults:
  - {kind: power-loss, nodes: [n1], at: 1s, for: 1s} # Another comment.
`

func TestMeasureAddsHitRateToOldFile(t *testing.T) {
	shop(t)
	put(t, "r.yaml", unmeasuredFile)
	wantAll(t, typeShop(t, Unknown, "lab regress r.yaml"), "not measured", "--measure", "seeds_suffice")
	put(t, "trusted.yaml", unmeasuredFile+"seeds_suffice: every seed loses the write\n")
	wantAll(t, typeShop(t, Held, "lab regress trusted.yaml"), "every seed loses the write", "1 of unknown power")
	wantAll(t, typeShop(t, Unknown, "lab regress r.yaml --measure --budget 100ms"), "r.yaml is unchanged")
	if text := contents(t, "r.yaml"); text != unmeasuredFile {
		t.Errorf("a build without the bug changed the file:\n%s", text)
	}
	typeShop(t, Failed, "lab regress r.yaml --measure --bug ack-before-sync")
	text := contents(t, "r.yaml")
	wantAll(t, text, "# A comment.", "# Another comment.", "measured: {hits: 20, runs: ")
	for _, format := range []string{"text", "json", "markdown", "github", "junit"} {
		wantAll(t, typeShop(t, Held, "lab regress r.yaml --format "+format), "power 99")
	}
	put(t, "r.yaml", strings.Replace(text, "at: 1s", "at: 2s", 1))
	wantAll(t, typeShop(t, Unknown, "lab regress r.yaml"), "the file has changed")
	put(t, "r.yaml", strings.Replace(text, "hits: 20", "hits: 9999", 1))
	wantAll(t, typeShop(t, Usage, "lab regress r.yaml"), "measured needs")
	wantAll(t, typeShop(t, Usage, "lab regress r.yaml --budget 1s"), "needs --measure")
	put(t, "r.yaml", text+"date: 2027-01-01\n")
	wantAll(t, typeShop(t, Usage, "lab regress r.yaml"), "cannot have the field date")
}

func TestSaveReportsSmallBudget(t *testing.T) {
	shop(t)
	typeShop(t, Failed, "lab run register --nemesis power-loss:all --bug ack-before-sync")
	wantAll(t, typeShop(t, Failed, "lab shrink --attempts 2 --save r --budget 1ms"), "in 2 runs", "does not allow 99%")
	wantAll(t, typeShop(t, Usage, "lab shrink --budget 1s"), "only with --save")
	wantAll(t, typeShop(t, Usage, "lab shrink --save s --budget -1s"), "--budget")
}

func TestInterruptedSaveClaimsNoRate(t *testing.T) {
	shop(t)
	typeShop(t, Failed, losingRun)
	const save = "lab shrink --attempts 0 --budget 1h --save "
	wantAll(t, typeShop(t, Failed, save+"whole"), "power 99")
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	starts := 0
	out := typeWith(t, ctx, func(spec nodes.Spec) (labs.Cluster, error) {
		if starts++; starts == 7 { // in the middle of the measurement
			interrupt()
		}
		return startShop(spec)
	}, Failed, save+"cut")
	wantAll(t, out, "was not measured")
	if text := contents(t, "cut.yaml"); strings.Contains(text, "measured") {
		t.Errorf("the file claims a hit rate:\n%s", text)
	}
}

func TestOpenFileExcusesOnlyItsSignature(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, test := range []struct {
		fields, failures string
		status           int
		want             string
	}{
		{"promise: A1", "A1/down", Failed, "not open for the signature A1/down"},
		{"promise: A1", "C1/lost", Failed, "seed 1: C1"},
		{"promise: A1", "A1/down C1/lost", Failed, "seed 1: C1"},
		{"promise: C1", "A1/down", Failed, "seed 1: A1"},
		{"signature: C1/stale", "C1/stale", Held, "fail (known)"},
		{"signature: C1/stale", "C1/lost", Failed, "C1/lost"},
		{"signature: [C1/stale]", "C1/stale A1/down", Failed, "A1/down"},
		{"signature: C1", "C1/lost", Failed, "C1/lost"},
		{"signature: C1/stale", "C1/stale,lost", Failed, "C1/lost"},
		{"signature: [C1/stale, A1/*]", "C1/stale A1/down", Held, "fail (known)"},
	} {
		l := register.Lab()
		l.Defaults.Calm = time.Second
		l.Guarantees = func(nodes.Topology) (all []labs.Guarantee) {
			for signature := range strings.FieldsSeq(test.failures) {
				id, anomaly, _ := strings.Cut(signature, "/")
				result := history.Refuted(nil, "planted")
				result.Anomaly = anomaly
				check := checker.Func(func(*history.History) history.Result { return result })
				all = append(all, labs.Guarantee{ID: id, Name: "planted", Checker: check})
			}
			return all
		}
		const file = "format: 1\nlab: register\nopen: known\n%s\nrun: {seed: 1, time: 1s, rate: 10}\nfaults: []\n"
		put(t, "r.yaml", fmt.Sprintf(file, test.fields))
		expect(t, l, "regress r.yaml", test.status, test.want)
	}
}

// twoBugsLab violates A1 in every run, and C1 in the runs with an odd number of operations.
func twoBugsLab() labs.Lab {
	l := register.Lab()
	l.Guarantees = func(nodes.Topology) []labs.Guarantee {
		always := func(*history.History) history.Result { return history.Refuted(nil, "unavailable") }
		sometimes := func(h *history.History) history.Result {
			if len(h.Ops)%2 == 0 {
				return history.Result{Verdict: history.Pass}
			}
			return history.Refuted(nil, "data was lost")
		}
		return []labs.Guarantee{{ID: "A1", Checker: checker.Func(always)}, {ID: "C1", Checker: checker.Func(sometimes)}}
	}
	return l
}

func TestAvailabilityFileNeverExcusesDataLoss(t *testing.T) {
	t.Chdir(t.TempDir())
	l := twoBugsLab()
	for seed := 1; seed <= 20; seed++ {
		name := fmt.Sprint(seed, ".yaml")
		expect(t, l, fmt.Sprint("run register --nemesis none --time 1s --seed ", seed), Failed)
		expect(t, l, "shrink --attempts 0 --save "+name, Failed)
		text := contents(t, name)
		if !strings.Contains(text, "promise: 'A1") {
			continue
		}
		wantAll(t, text, "signature: [A1]", "seeds: 4")
		// The first seed has only the expected failure.
		put(t, name, strings.Replace(text, "seeds: 4", "seeds: 20", 1)+"open: known\n")
		expect(t, l, "regress "+name, Failed, "data was lost")
		return
	}
	t.Fatal("every seed violates C1")
}

func TestSaveOfProcessRunExecutesNothingWithoutABudget(t *testing.T) {
	t.Chdir(t.TempDir())
	l := twoBugsLab()
	expect(t, l, "run register --nemesis none --time 1s", Failed)
	const path = "store/latest/run.json"
	put(t, path, strings.Replace(contents(t, path), `"on": "sim"`, `"on": "process"`, 1))
	expect(t, l, "shrink --save r.v2 --budget 0", Failed, "saved without shrinking", "saved: r.v2.yaml", "was not measured")
}

func TestSaveMeasuresARunInRealTime(t *testing.T) {
	shop(t)
	typeShop(t, Failed, losingRun)
	out := typeShop(t, Failed, "lab shrink --attempts 0 --save r")
	wantAll(t, out, "measuring the hit rate in real time, for up to 10m", "power 99")
	wantAll(t, typeShop(t, Held, "lab regress r.yaml --set durable=yes"), "lowest power 99")
}

func TestStaleReadFileNeverLearnsDataLoss(t *testing.T) {
	failed := func(anomaly string) *labs.Run {
		j := labs.Judged{Result: history.Refuted(nil, "planted").As(anomaly),
			ID: "C1"}
		return &labs.Run{Judged: []labs.Judged{j}}
	}
	stale, lost := failed(""), failed(",permanent")
	for _, saved := range []*labs.Run{stale, lost} {
		r := regression.File{Open: "later"}
		r.SetFailure(saved, "C1")
		r.Signature.Add(r.Companions(lost))
		if !r.Hit(stale) || !r.Hit(lost) || r.Known("").Covers(lost.Signatures()) != (saved == lost) {
			t.Errorf("the file of a run with %q has %q", saved.Signatures(), r.Signature)
		}
	}
}

func TestRegressionWithCuesMustReachItsLastFault(t *testing.T) {
	shop(t)
	put(t, "plan.yaml", `format: 1
faults:
  - {kind: pause, nodes: [n1], at: 1s, for: 10ms}
  - {kind: power-loss, nodes: [n1], at: 2s, for: 1s, when: 30 acks}
`)
	typeShop(t, Failed, "lab run register --plan plan.yaml --time 3s --bug ack-before-sync --seeds 8")
	typeShop(t, Failed, "lab shrink --attempts 0 --budget 0 --save r")
	text := contents(t, "r.yaml")
	wantAll(t, text, "time: 8s")
	typeShop(t, Failed, "lab regress r.yaml")
	put(t, "r.yaml", strings.Replace(text, "30 acks", "30000 acks", 1))
	wantAll(t, typeShop(t, Unknown, "lab regress r.yaml"), `"30000 acks"`)
}

// undecidedLab has one guarantee. It passes in the first run of each period, and has the given result in the others.
func undecidedLab(period int64, others history.Result) labs.Lab {
	var runs atomic.Int64
	l := register.Lab()
	l.Defaults.Calm = time.Second
	l.Guarantees = func(nodes.Topology) []labs.Guarantee {
		check := func(*history.History) history.Result {
			if runs.Add(1)%period == 0 {
				return history.Passed("fine")
			}
			return others
		}
		return []labs.Guarantee{{ID: "C1", Name: "planted", Checker: checker.Func(check)}}
	}
	return l
}

func TestRegressionWithTooFewDecidedRunsIsUnknown(t *testing.T) {
	t.Chdir(t.TempDir())
	budget, scarce := history.Doubted("no budget left"), history.Scarce("only 2 reads")
	write := func(fields string, rate hitrate.Rate) {
		r, err := regression.Parse("r.yaml", []byte("format: 1\nlab: register\n"+fields+
			"\nrun: {seed: 1, seeds: 10, time: 1s, rate: 10}\nfaults: []\n"))
		if err != nil {
			t.Fatal(err)
		}
		if rate.Runs > 0 {
			r.SetRate(rate, 10)
		}
		text, err := r.Encode(nil)
		if err != nil {
			t.Fatal(err)
		}
		put(t, "r.yaml", string(text))
	}
	for _, test := range []struct {
		fields string
		rate   hitrate.Rate
		period int64
		others history.Result
		status int
		want   string
	}{
		{"promise: C1", hitrate.Rate{}, 5, budget, Unknown, "2 of 10 runs decided: no budget left; correct that cause"},
		{"promise: C1\nopen: later", hitrate.Rate{}, 5, budget, Unknown, "2 of 10 runs decided"},
		{"", hitrate.Rate{}, 5, budget, Unknown, "2 of 10 runs decided"},
		{"promise: C1\nseeds_suffice: yes", hitrate.Rate{}, 5, budget, Unknown, "2 of 10 runs decided"},
		{"promise: C1\nseeds_suffice: yes", hitrate.Rate{}, 2, budget, Held, "5 of 10 runs unknown: no budget left"},
		{"promise: C1\nseeds_suffice: no", hitrate.Rate{}, 1, budget, Unknown, "power unknown"},
		{"promise: C1", hitrate.Rate{Hits: 20, Runs: 60}, 1, budget, Held, "power 92"},
		{"promise: C1", hitrate.Rate{Hits: 20, Runs: 60}, 2, budget, Unknown, "5 of 10 runs unknown: no budget left; raise"},
		{"promise: C1", hitrate.Rate{Hits: 20, Runs: 80}, 1, budget, Unknown, "is below 90%; raise seeds in the file to 25"},
		{"promise: C1", hitrate.Rate{Hits: 20, Runs: 40}, 5, budget, Unknown, "2 of 10 runs decided"},
		{"promise: C1", hitrate.Rate{Hits: 20, Runs: 20}, 5, budget, Held, "power 98% with 2 runs"},
		{"promise: C1", hitrate.Rate{Hits: 0, Runs: 40}, 1, budget, Unknown, "is below 90%; for a pass, run"},
		{"promise: C1", hitrate.Rate{Hits: 1, Runs: 400}, 1, budget, Unknown, "is below 90%; raise seeds"},
		{"promise: C1", hitrate.Rate{}, 99, scarce, Unknown, "0 of 10 runs decided: only 2 reads"},
		{"promise: C1\nbroke: once\nseeds_suffice: yes", hitrate.Rate{}, 99, scarce, Held, "1 pass"},
		{"promise: C1", hitrate.Rate{Hits: 20, Runs: 40}, 99, scarce, Held, "with 10 runs"},
	} {
		write(test.fields, test.rate)
		expect(t, undecidedLab(test.period, test.others), "regress r.yaml", test.status, test.want)
	}
	write("promise: C1", hitrate.Rate{})
	for format, verdict := range map[string]string{
		"json": `"verdict": "unknown"`, "markdown": "Regressions: unknown", "github": "::warning", "junit": `errors="1"`,
	} {
		expect(t, undecidedLab(5, budget), "regress r.yaml --note --format "+format, Unknown, verdict, "2 of 10 runs decided")
	}
	if text := contents(t, "r.yaml"); strings.Contains(text, "holds") {
		t.Errorf("--note has recorded a pass:\n%s", text)
	}
}

func TestFailureOfMeasurementFailsRegression(t *testing.T) {
	t.Chdir(t.TempDir())
	l := register.Lab()
	l.Defaults.Calm = time.Second
	var runs atomic.Int64
	l.Guarantees = func(nodes.Topology) []labs.Guarantee {
		firstFails := func(*history.History) history.Result {
			if runs.Add(1) == 1 {
				return history.Refuted(nil, "data was lost")
			}
			return history.Passed("fine")
		}
		return []labs.Guarantee{{ID: "C1", Name: "planted", Checker: checker.Func(firstFails)}}
	}
	put(t, "r.yaml", "format: 1\nlab: register\npromise: C1\nrun: {seed: 1, time: 1s, rate: 10}\nfaults: []\n")
	expect(t, l, "regress r.yaml --measure --budget 1ms", Failed, "data was lost", "--measure has run this seed")
}

func TestShrinkFailsIfRunNowHasAnotherViolation(t *testing.T) {
	t.Chdir(t.TempDir())
	// The checker's first result is that of the saved history, and the others are those of new runs.
	changing := func() labs.Lab {
		var checks atomic.Int64
		l := register.Lab()
		l.Guarantees = func(nodes.Topology) []labs.Guarantee {
			always := func(*history.History) history.Result { return history.Refuted(nil, "planted") }
			once := func(h *history.History) history.Result {
				if checks.Add(1) > 1 {
					return history.Passed("fine")
				}
				return always(h)
			}
			return []labs.Guarantee{{ID: "C1", Checker: checker.Func(once)}, {ID: "C2", Checker: checker.Func(always)}}
		}
		return l
	}
	expect(t, changing(), "run register --nemesis none --time 1s", Failed)
	expect(t, changing(), "shrink --save r", Failed, "but the run fails with C2", "saved: r.yaml")
	if text := contents(t, "r.yaml"); strings.Contains(text, "holds:") {
		t.Errorf("the file claims a pass:\n%s", text)
	}
}

func TestInterruptedShrinkDoesNotClaimPass(t *testing.T) {
	t.Chdir(t.TempDir())
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	// Only the saved history violates C1. The attempts do not judge C2, so its second check is that of the last run.
	fixed := func() labs.Lab {
		var first, second atomic.Int64
		l := register.Lab()
		l.Guarantees = func(nodes.Topology) []labs.Guarantee {
			once := func(*history.History) history.Result {
				if first.Add(1) == 1 {
					return history.Refuted(nil, "planted")
				}
				return history.Passed("fine")
			}
			interrupts := func(*history.History) history.Result {
				if second.Add(1) > 1 {
					interrupt()
				}
				return history.Passed("fine")
			}
			return []labs.Guarantee{{ID: "C1", Checker: checker.Func(once)}, {ID: "C2", Checker: checker.Func(interrupts)}}
		}
		return l
	}
	expect(t, fixed(), "run register --nemesis none --time 1s", Failed)
	status, out, errs := labOf(t, ctx, fixed(), terminal.Screen{Width: 80}, "shrink", "--save", "r")
	if _, err := os.Stat("r.yaml"); status != Unknown || err == nil || !strings.Contains(out, "does not occur") {
		t.Errorf("status %d, r.yaml: %v\n%s%s", status, err, out, errs)
	}
}

func TestShrinkSavesSmallestRunAfterError(t *testing.T) {
	shop(t)
	typeShop(t, Failed, losingRun)
	starts := 0
	typeWith(t, t.Context(), func(spec nodes.Spec) (labs.Cluster, error) {
		if starts++; starts > 1 {
			return nil, &labs.Unsupported{Why: "the engine has stopped"}
		}
		return startShop(spec)
	}, Cannot, "lab shrink --save r")
	typeShop(t, Failed, "lab regress r.yaml")
}
