package rollout

import (
	"strings"
	"testing"
)

func TestFailingProgramIsIsolatedAndBounded(t *testing.T) {
	p, err := Load(`def answer(input, variant, flags):
    if input == "loop":
        for i in range(1000000):
            pass
    if input == "divide":
        return 1 // 0
    if input == "list":
        return []
    return input + variant + str(flags.get("fast", 0))
`)
	if err != nil {
		t.Fatal(err)
	}
	for range 2 { // the second round checks that a failure has no lasting effect
		for _, c := range []struct{ input, want string }{
			{"loop", "too many steps"}, {"divide", "division by zero"}, {"list", "it returned a list"}, {"k1", ""},
		} {
			output, steps, err := p.Answer(c.input, "b", FlagsOf(map[string]int{"fast": 7}))
			switch {
			case c.want == "" && (err != nil || output != "k1b7"):
				t.Errorf("input %s: got output %q and error %v, want k1b7", c.input, output, err)
			case c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)):
				t.Errorf("input %s: got error %v, want the failure that this input causes", c.input, err)
			case steps == 0 || steps > MaxSteps+10:
				t.Errorf("input %s: got %d steps, want 1 to MaxSteps+10", c.input, steps)
			}
		}
	}
	for text, want := range map[string]string{
		"def answer(input":              "got",
		"def reply(input):\n return 1":  "it has no function answer",
		"def answer(x):\n return 1":     "it has no function answer",
		"x = [i for i in range(99999)]": "too many steps",
		"load(\"os\", \"exit\")":        "load not implemented",
	} {
		if _, err := Load(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Load(%q): got error %v, want one that names the defect", text, err)
		}
	}
}

func TestWorkAndOutputOfProgramAreLimited(t *testing.T) {
	for _, result := range []string{`len(list(range(2000000000)))`, `len("x" * 900000000)`, `"x" * 100000`} {
		p, err := Load("def answer(input, variant, flags): return " + result)
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := p.Answer("", "a", FlagsOf(nil)); err == nil {
			t.Errorf("program that returns %s: got no error, want a limit to be exceeded", result)
		}
	}
}

// Each top level has just under 10,000 bytecode instructions, of the kinds that take the most steps.
func TestProgramsOfStoredLogsStillLoad(t *testing.T) {
	for _, top := range []string{
		"x = sorted(range(4900), key = lambda i: 0)",
		"def f(): return f\nx = [f" + strings.Repeat("()", 100) + " for i in range(31)]",
	} {
		text := top + "\ndef answer(input, variant, flags): return 1\n"
		if _, err := load(text, execLogged); err != nil {
			t.Errorf("replay %.40q: %v", top, err)
		}
		if _, err := Load(text); err != nil {
			t.Errorf("load %.40q: %v", top, err)
		}
	}
}
