package usage

import (
	"errors"
	"io/fs"
	"strings"
	"testing"
)

func TestAnUnknownNameGetsASuggestionOrTheChoices(t *testing.T) {
	for _, c := range []struct{ name, choices, want string }{
		{"rnu", "run", `unknown command "rnu": did you mean run?`},
		{"RUN", "run list", `unknown command "RUN": did you mean run? (choices: run, list)`},
		{"rnu", "run a b c d e f g h i j k l", `unknown command "rnu": did you mean run?`},
		{"compile", "run list", `unknown command "compile" (choices: run, list)`},
		{"run", "", `unknown command "run" (there are none to choose from)`},
	} {
		if got := Unknown("command", c.name, strings.Fields(c.choices)); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestALongListOfChoicesIsReplacedByTheNearestNamesAndACommand(t *testing.T) {
	const many = "aaaaa bbbbb ccccc ddddd eeeee fffff ggggg hhhhh iiiii jjjjj black early-ack ack-before-sync"
	for _, c := range []struct{ name, choices, want string }{
		{"ACK-", many, `unknown bug "ACK-" (nearest: ack-before-sync, black, aaaaa); see lab list bugs`},
		{"early-akc", many, `unknown bug "early-akc": did you mean early-ack?`},
		{"ack", "stale lost", `unknown bug "ack" (choices: stale, lost)`},
	} {
		if got := UnknownListed("bug", c.name, strings.Fields(c.choices), "lab list bugs"); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestAnErrorKeepsItsCauseAndNamesThePathOnce(t *testing.T) {
	err := Errorf("cannot read x: %w", Cause(&fs.PathError{Op: "open", Path: "x", Err: fs.ErrNotExist}))
	if err.Error() != "cannot read x: file does not exist" || !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v", err)
	}
}

func TestWordsOfOtherToolsGetASuggestion(t *testing.T) {
	for _, c := range []struct{ what, name, names, want string }{
		{"lab", "ledger", "edge settlement", "settlement"},
		{"lab", "ledger", "edge", "edge"}, // this program lacks the lab that the synonym names
		{"flag", "docker", "workers on", "on docker"},
		{"flag", "concurrency", "consistency clients", "clients"},
		{"fault", "partition-random-halves", "partition kill", "partition:halves"},
		{"fault", "clock-skew", "clock clog", "clock"},
		{"bug", "crash", "kill", ""},
	} {
		if got := suggest(c.what, c.name, strings.Fields(c.names)); got != c.want {
			t.Errorf("%s %s: got %q, want %q", c.what, c.name, got, c.want)
		}
	}
	if got := UnknownFaultKind("kill-all", []string{"kill"}); !strings.HasSuffix(got, "did you mean kill?") {
		t.Errorf("a command without forms printed %q", got)
	}
}
