package checker

import (
	"fmt"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/checker/txn"
)

// judgeLines judges operations that follow each other. Each is "PROCESS F ARGUMENT OUTCOME RESULT", without other spaces.
func judgeLines(m Model, q Question, ops ...string) (Judgement, error) {
	var text strings.Builder
	for _, op := range ops {
		f := strings.Fields(op)
		for _, event := range [][2]string{{"invoke", f[2]}, {f[3], f[4]}} {
			if event[1] != "-" {
				fmt.Fprintf(&text, `{"process":%s,"f":%q,"type":%q,"value":%s}`+"\n", f[0], f[1], event[0], event[1])
			}
		}
	}
	return m.Judge(history.ReadAny(strings.NewReader(text.String())), q)
}

func TestPassNeedsAReplyThatShowsAnEffect(t *testing.T) {
	register, err := LoadStarlark("register.star", []byte(`init = 0
def step(state, op, result):
    if op["f"] == "write":
        return op["value"]
    if op["f"] == "read" and result != UNKNOWN and result != state:
        fail("the value is", state)
    return state
`))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		model string
		ops   []string
		want  history.Verdict
	}{
		{"register", []string{"1 write 1 info 1", "0 read null ok null"}, history.Undetermined},
		{"register", []string{"1 write 1 info 1", "0 read null ok 1"}, history.Pass},
		{"linearizable-counter", []string{"1 add 1 info 1", "0 read null ok 0"}, history.Undetermined},
		{"unordered-queue", []string{"1 enqueue 1 info 1", "0 dequeue null ok null"}, history.Undetermined},
		{"rw-register", []string{`1 txn [["w",1,5]] info null`, `0 txn [["r",1,null]] ok [["r",1,null]]`}, history.Undetermined},
		{"set-full", []string{"0 add 1 ok 1", "1 read null ok [1]", "0 add 2 ok 2", "1 read null info null"}, history.Undetermined},
		{"list-append", []string{`0 txn [["r",1,null]] ok [["r",1,[]]]`, `1 txn [["append",1,5]] ok [["append",1,5]]`}, history.Undetermined},
		{"set-full", []string{"0 add 1 ok 1", "1 read null ok [1]"}, history.Pass},
		{"", []string{"0 put 2 ok 2", "0 get null ok 7"}, history.Undetermined},
		{"", []string{"0 write 2 ok 2", "0 get null ok 7"}, history.Undetermined},
		{"", []string{"1 write 2 info 2", "0 read null ok 0"}, history.Undetermined},
		{"", []string{"0 write 2 ok 2", "0 read null ok 2"}, history.Pass},
	} {
		m, builtIn := ModelNamed(c.model)
		if !builtIn {
			m = register.Model()
		}
		if j, err := judgeLines(m, Question{}, c.ops...); err != nil || j.Verdict != c.want {
			t.Errorf("%s %q: %s: %s (%v)", m.Name, c.ops, j.Verdict, j.Reason, err)
		}
	}
}

func TestRegistersOfTransactionsMayStartWithAValue(t *testing.T) {
	m, _ := ModelNamed("rw-register")
	read := func(process, value string) string { return process + ` txn [["r",1,null]] ok [["r",1,` + value + `]]` }
	write := func(value string) string { return `0 txn [["w",1,` + value + `]] ok [["w",1,` + value + `]]` }
	zero, _ := history.Parse("0")
	for _, c := range []struct {
		level string
		ops   []string
		want  history.Verdict
	}{
		{"snapshot-isolation", []string{read("0", "0"), write("5"), read("1", "0")}, history.Pass},
		{"strict-serializable", []string{read("0", "0"), write("5"), read("1", "0")}, history.Fail},
		{"strict-serializable", []string{read("0", "0"), write("5"), write("0"), read("1", "0")}, history.Pass},
		{"read-committed", []string{read("0", "7"), write("5")}, history.Fail},
	} {
		q := Question{Initial: &zero, Txn: txn.Options{Models: []string{c.level}}}
		if j, err := judgeLines(m, q, c.ops...); err != nil || j.Verdict != c.want {
			t.Errorf("%s %q: %s: %s (%v)", c.level, c.ops, j.Verdict, j.Reason, err)
		}
	}
}

func TestCompletionWithAMistypedProcessIsRefused(t *testing.T) {
	m, _ := ModelNamed("register")
	_, err := judgeLines(m, Question{}, "0 write 1 ok 1", "1 read null ok -", "11 read - ok null")
	if err == nil || !strings.Contains(err.Error(), "the process 1, whose invocation in line 3 never completes") {
		t.Errorf("the error is %v", err)
	}
}
