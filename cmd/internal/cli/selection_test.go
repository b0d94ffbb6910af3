package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nodes"
)

// tiered is the register lab with a check X1 of a tier, which always gives that result, and a check X2, which passes.
func tiered(tier labs.Tier, r history.Result) labs.Lab {
	l := register.Lab()
	own := l.Guarantees
	check := func(id, name string, tier labs.Tier, r history.Result) labs.Guarantee {
		return labs.Guarantee{
			ID: id, Name: name, Statement: "Replies are " + name + ".", Tier: tier, Under: labs.SafetyFaults,
			Checker: checker.Func(func(*history.History) history.Result { return r }),
		}
	}
	l.Guarantees = func(t nodes.Topology) []labs.Guarantee {
		return append([]labs.Guarantee{
			check("X1", "fast", tier, r), check("X2", "small", labs.TierImplementation, history.Passed("all were small")),
		}, own(t)...)
	}
	return l
}

var tooSlow = history.Refuted(nil, "a reply took 3 s")

// screenLines is the most lines that the summary of a run may have.
const screenLines = 30

const shortRun = "run register --nemesis kill --time 5s "

// expect types a command. It fails the test unless the status is right and the output has each text, or lacks it if it
// starts with "!". White space is ignored.
func expect(t *testing.T, l labs.Lab, command string, status int, texts ...string) string {
	t.Helper()
	got, out, err := labOf(t, t.Context(), l, terminal.Screen{Width: 80}, strings.Fields(command)...)
	if got != status {
		t.Errorf("lab %s: status %d, want %d\n%s%s", command, got, status, out, err)
	}
	for _, text := range texts {
		text, absent := strings.CutPrefix(text, "!")
		if strings.Contains(phrase.OneLine(out+err), text) == absent {
			t.Errorf("lab %s: has %q is %v\n%s%s", command, text, absent, out, err)
		}
	}
	return out
}

func TestAnAdvisoryFailureIsANoteInEveryFormat(t *testing.T) {
	t.Chdir(t.TempDir())
	l := tiered(labs.TierAdvisory, tooSlow)
	for _, run := range []string{shortRun, shortRun + "--seeds 2 --store set ", "summary set --seeds 2 "} {
		expect(t, l, run, Held, "note: X1 fast failed", "verdict: pass")
		expect(t, l, run+"--format junit", Held, `failures="0" errors="0"`, `<skipped message="advisory, fail`)
		expect(t, l, run+"--format github", Held, "!::")
		expect(t, l, run+"--format markdown", Held, ": pass", "!**X1")
		expect(t, l, run+"--format json", Held, `"tier": "advisory"`, `"tier": "implementation"`, `"tier": "guarantee"`)
		os.RemoveAll("set")
		expect(t, l, shortRun+"--seeds 2 --store set", Held)
	}
	expect(t, l, shortRun, Held)
	expect(t, l, "shrink", Usage, "nothing failed")
	expect(t, l, shortRun+"--check x1", Usage, "advisory checks never do")
	if err := os.WriteFile("r.yaml", []byte("format: 1\nlab: register\npromise: X1\nrun: {time: 5s, nemesis: kill}\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	expect(t, l, "regress r.yaml", Unknown, "X1 is advisory")
}

func TestImplementationChecksAreShownOnlyIfTheyDoNotPass(t *testing.T) {
	t.Chdir(t.TempDir())
	fine, slow := tiered(labs.TierImplementation, history.Passed("fine")), tiered(labs.TierImplementation, tooSlow)
	for _, run := range []string{shortRun, shortRun + "--seeds 2 "} {
		expect(t, fine, run, Held, "R1 keeps pass", "2 implementation checks: 2 pass", "!X1", "!X2")
		expect(t, fine, run+"--verbose", Held, "Implementation checks: X1 fast pass", "X2 small pass")
		expect(t, slow, run, Failed, "X1 fast was violated", "2 implementation checks: 1 pass, 1 fail", "!X2",
			"verdict: fail: X1 fast violated")
		expect(t, slow, run+"--quiet", Failed, "(X1 fast violated")
		expect(t, slow, run+"--format markdown", Failed, "X1 fast", "1 guarantee and 1 implementation check held")
	}
	expect(t, fine, "list register", Held, "R1 keeps", "and 2 implementation checks", "!X1")
	expect(t, fine, "list register --verbose", Held, "Implementation checks: X1 fast Replies are fast.")
	expect(t, fine, shortRun+"--quiet --verbose", Usage, "contradict")
}

func TestTheSelectionIsSavedReplayedAndRepeated(t *testing.T) {
	t.Chdir(t.TempDir())
	l := tiered(labs.TierImplementation, tooSlow)
	expect(t, l, shortRun+"--check r9", Usage, `unknown tier or id "r9"`, "X1, X2, R1")
	expect(t, l, shortRun+"--check guarantee", Usage, "did you mean guarantees?")
	expect(t, l, shortRun+"--check=", Usage, "--check is empty")
	expect(t, l, shortRun+"--check x1,keeps", Failed, "checked: X1 fast, R1 keeps", "--time 5s --check x1,keeps")
	expect(t, l, shortRun+"--check guarantees", Held, "note: X1 fast failed")
	dir := last(t)
	expect(t, l, "check "+dir, Held, "the same results")
	expect(t, l, "replay --exact "+dir, Held, "the same bytes")
	expect(t, l, "check --check all "+dir, Failed, "replay "+dir+" --check all")
	expect(t, l, "replay --check all "+dir, Failed, "the same bytes")
	expect(t, l, "shrink --check x1 --save r "+dir, Failed)
	if text := contents(t, "r.yaml"); !strings.Contains(text, "check: X1") || !strings.Contains(text, "promise: X1 fast") {
		t.Errorf("the regression is\n%s", text)
	}
	expect(t, l, "regress r.yaml", Failed)
	expect(t, l, "regress r.yaml --check guarantees", Unknown, "X1 is advisory with the selected checks")
}

func TestARunOfAVersionWithoutTiersKeepsItsVerdict(t *testing.T) {
	t.Chdir(t.TempDir())
	l := tiered(labs.TierImplementation, tooSlow)
	expect(t, l, shortRun, Failed)
	path := filepath.Join(last(t), "run.json")
	foreign := strings.Replace(contents(t, path), `"on": "sim",`, `"on": "sim", "image": "theirs:1",`, 1)
	old := regexp.MustCompile(`,\s*"check": \[[^]]*\]`).ReplaceAllString(foreign, "")
	for text, status := range map[string]int{foreign: Held, old: Failed} {
		if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
		expect(t, l, "check", status, "X1 fast")
	}
}

func TestAFailingRunLeadsWithItsMostBasicViolation(t *testing.T) {
	t.Chdir(t.TempDir())
	l := tiered(labs.TierImplementation, tooSlow)
	const run = "run register --nemesis power-loss:all --bug ack-before-sync"
	layout := regexp.MustCompile(`(?s)^[^\n]+(\n[^\n]+)*\n\nR1 keeps was violated[^\n]*\n  rule: A read never returns.*\n  seen: .*\.\n` +
		`Also violated: (R3 \S+, X1 fast|X1 fast, R3 \S+)\.\n.*\nrepeat it:  \./lab run [^\n]*\n` +
		`see why:    \./lab explain store/register/\S+\nnext:       \./lab shrink store/register/\S+\n`)
	for _, command := range []string{run, run + " --seeds 2"} {
		if out := expect(t, l, command, Failed, "!X2"); !layout.MatchString(out) {
			t.Errorf("lab %s:\n%s", command, out)
		}
	}
	expect(t, l, run+" --seeds 2", Failed, "2 of 2 runs have a similar failure: seeds 1, 2.", "!signatures")
	expect(t, l, run+" --verbose", Failed, "X2 small pass", "R1 keeps was violated")
	expect(t, l, run+" --quiet", Failed, "(R1 keeps, R3 ", ", X1 fast violated)")
	expect(t, register.Lab(), "run register --nemesis none --bug panic-at-1000", Failed, "verdict: fail: node ", "The run failed because node ")
}

func TestUnknownRunNamesOneCauseAndOneRemedy(t *testing.T) {
	t.Chdir(t.TempDir())
	few := history.Scarce("only 3 replies")
	l := tiered(labs.TierGuarantee, few)
	expect(t, l, shortRun, Unknown, "verdict: unknown: no verdict on X1 fast", "X1 fast is unknown: only 3 replies.",
		"A longer --time", "!R1")
	expect(t, l, shortRun+"--quiet", Unknown, "(no verdict on X1 fast)")
	expect(t, l, shortRun+"--seeds 2 --quiet", Unknown, "no verdict on X1 fast in seeds 1, 2")
	l = tiered(labs.TierImplementation, few)
	for _, run := range []string{shortRun, shortRun + "--seeds 2 "} {
		expect(t, l, run, Held, "2 implementation checks: 1 pass, 1 not judged")
		expect(t, l, run+"--check all", Unknown, "no verdict on X1 fast")
	}
}

func TestPassListsAGuaranteeThatLacksSamples(t *testing.T) {
	t.Chdir(t.TempDir())
	l := tiered(labs.TierGuarantee, history.Scarce("only 3 replies"))
	own := l.Guarantees
	l.Guarantees = func(t nodes.Topology) []labs.Guarantee {
		all := own(t)
		all[1].Tier = labs.TierGuarantee
		all[0], all[1] = all[1], all[0] // X2 is the main guarantee
		return all
	}
	for _, run := range []string{shortRun, shortRun + "--seeds 2 "} {
		for _, format := range []string{"text", "json", "junit", "github", "markdown"} {
			expect(t, l, run+"--format "+format, Held, "X1", "only 3 replies")
		}
		expect(t, l, run+"--check default,X1", Unknown, "no verdict on X1 fast")
	}
	put(t, "r.yaml", "format: 1\nlab: register\nrun: {seed: 1, time: 5s, check: default}\nfaults: []\n")
	expect(t, l, "regress r.yaml", Unknown, "only 3 replies")
}

func TestEighteenGuaranteesWithLongReasonsFitOnOneScreen(t *testing.T) {
	t.Chdir(t.TempDir())
	l := tiered(labs.TierImplementation, history.Passed("fine"))
	own := l.Guarantees
	l.Guarantees = func(t nodes.Topology) []labs.Guarantee {
		all := own(t)
		for i := range 15 {
			g := all[0]
			g.ID, g.Tier = fmt.Sprint("Y", i), labs.TierGuarantee
			g.Checker = checker.Func(func(*history.History) history.Result { return history.Passed("%s", strings.Repeat("and on ", 30)) })
			all = append(all, g)
		}
		return all
	}
	if out := expect(t, l, "run register", Held, "faults: ", "Y14 fast pass and on"); strings.Count(out, "\n") > screenLines {
		t.Errorf("more than %d lines:\n%s", screenLines, out)
	}
	expect(t, l, "run register --verbose", Held, "and on", "succeeded in")
	expect(t, register.Lab(), shortRun, Held, "!--verbose", "succeeded in") // few guarantees leave room for all of it
}

func TestTheHeaderShowsTheKnobsThatDifferFromTheirDefaults(t *testing.T) {
	t.Chdir(t.TempDir())
	l := register.Lab()
	l.System.Knobs = []nodes.Knob{nodes.IntKnob("batch", 4, 1, 9, "batch size"), nodes.IntKnob("window", 2, 1, 9, "window size")}
	for _, run := range []string{shortRun, shortRun + "--seeds 2 "} {
		expect(t, l, run+"--set batch=7,window=2", Held, "settings: batch=7", "!window")
	}
	expect(t, l, shortRun, Held, "!settings")
}
