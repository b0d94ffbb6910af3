package checker_test

import (
	"fmt"
	"strings"
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/checker/txn"
)

func TestAReadOfNullIsCheckedByDefault(t *testing.T) {
	const option = "use --null-read unobserved"
	var cases []wholeCase
	for models, lines := range map[string][]string{
		"register cas-register":                  {"0 write 1", "1 read nil -> 1", "1 read nil"},
		"counter linearizable-counter monotonic": {"0 add 1", "1 read nil -> 1", "1 read nil -> 1", "1 read nil"},
		"multi-register":                         {"0 txn [[:w :x 1]]", "1 txn [[:r :x nil]] -> [[:r :x 1]]", "1 txn [[:r :x nil]]"},
	} {
		cases = append(cases,
			wholeCase{name: "lost", models: models, lines: lines, want: history.Fail, reason: option},
			wholeCase{name: "unobserved", models: models, lines: lines, nullRead: "unobserved", want: history.Pass},
			wholeCase{name: "before the write", models: models, lines: several(lines[len(lines)-1], lines[0], lines[1]), want: history.Pass})
	}
	const writeOne, writeNull, readNull = "0 txn [[:w :x 1]]", "0 txn [[:w :x nil]]", "1 txn [[:r :x nil]]"
	const readOne = "1 txn [[:r :x nil]] -> [[:r :x 1]]"
	runWhole(t, append(cases, []wholeCase{
		{name: "0 appears", models: "register", lines: several("0 read nil", "0 read nil -> 0"), want: history.Fail},
		{name: "no values", models: "register", lines: several("0 write nil", "0 read nil"), want: history.Undetermined},
		{name: "no values", models: "monotonic", lines: several("0 read nil", "0 inc nil", "0 read nil"), want: history.Undetermined},
		{name: "null is written", models: "rw-register", want: history.Pass,
			lines: several(readNull, writeOne, readOne, writeNull, readNull)},
		{name: "null is overwritten", models: "rw-register", want: history.Undetermined, reason: option,
			lines: several(writeNull, writeOne, readOne, readNull)},
	}...))
}

func TestASuccessfulReadWithoutAnOutputDoesNotPass(t *testing.T) {
	for outcome, want := range map[history.Outcome]history.Verdict{history.OK: history.Undetermined, history.Unknown: history.Pass} {
		ops := []linear.Op{
			{In: linear.Write{Value: "1"}, Call: 1, Return: 2, Outcome: history.OK},
			{Index: 1, In: linear.Read{}, Call: 3, Return: 4, Outcome: outcome},
		}
		if r := linear.Check(linear.Register("0"), ops, linear.Budget{}); r.Verdict != want {
			t.Errorf("with the outcome %v, the verdict is %v: %s", outcome, r.Verdict, r.Reason)
		}
	}
}

func TestAHistoryThatMayHideAViolationDoesNotPass(t *testing.T) {
	const unknown = history.Undetermined
	ordered := several("0 write 1", "0 write 2")
	runWhole(t, []wholeCase{
		{name: "unread add", models: "set exactly-once-set", want: unknown, reason: "end the history with a read",
			lines: several("0 add 1", "1 read nil -> [1]", "0 add 2")},
		{name: "concurrent add", models: "set exactly-once-set", want: history.Pass,
			lines: several("0 add 1", "1 invoke read nil", "0 add 2", "1 ok read [1 2]")},
		{name: "two locks", models: "mutex owned-mutex", want: unknown, reason: "separate locks",
			lines: several("0 acquire :a", "0 release :b", "0 acquire :a")},
		{name: "two owners", models: "mutex owned-mutex", want: history.Pass,
			lines: several("0 acquire :a", "0 release :a", "1 acquire :b")},
		{name: "repeated value", models: "ordered-queue", want: unknown, reason: "more than once",
			lines: several("0 enqueue 1", "0 enqueue 2", "0 enqueue 1", "1 drain nil -> [1 1 2]")},
		{name: "unwritten value", models: "causal-reverse", want: unknown, reason: "not in the history",
			lines: append(ordered, "1 read nil -> [1 2 3]")},
		{name: "failed write", models: "causal-reverse", want: history.Fail, reason: "whose write failed",
			lines: append(ordered, "0 invoke write 3", "0 fail write 3", "1 read nil -> [1 2 3]")},
		{name: "a result equals its delta", models: "counter linearizable-counter", want: history.Fail,
			lines: several("0 add 1 -> 1", "0 add 1 -> 2", "0 add 1 -> 1")},
		{name: "keys differ in their convention", models: "counter linearizable-counter", want: history.Fail,
			lines: several("0 add [:a 1]", "0 add [:a 1] -> [:a 2]", "0 add [:b 1] -> [:b 0]")},
		{name: "one key repeats its delta", models: "counter linearizable-counter monotonic", want: history.Fail,
			lines: several("0 add [:a 1]", "0 add [:a 1] -> [:a 2]", "0 add [:b 1]", "0 add [:b 1]")},
	})
}

func TestPorcupinesResultsAreReadOrRefused(t *testing.T) {
	file := func(calls ...string) string {
		for i, call := range calls {
			calls[i] = fmt.Sprintf(`{"ClientId":0,%s,"Call":%d,"Return":%d}`, call, 10*i, 10*i+5)
		}
		return "[" + strings.Join(calls, ",") + "]"
	}
	const put, get = `"Input":{"Op":1,"Key":"x","Value":"y","Version":0},"Output":{}`, `"Input":{"Op":0,"Key":"x"},"Output":`
	if _, err := judge(t, "kv", file(put, get+`{"Result":"y"}`), checker.Question{}); !strings.Contains(fmt.Sprint(err), `"result"`) {
		t.Errorf("a result in an unknown field gives the error %v", err)
	}
	j, err := judge(t, "kv", file(put, get+`{"Value":"y","Version":1}`, get+`{"Value":"y","Version":0}`), checker.Question{})
	if j.Verdict != history.Fail {
		t.Errorf("a version that returns to 0 is %v (%v): %s", j.Verdict, err, j.Reason)
	}
	touching := strings.Replace(file(put, get+`{"Value":""}`), `"Return":5`, `"Return":10`, 1)
	if j, err := judge(t, "kv", touching, checker.Question{}); !strings.Contains(j.Reason, "no reply shows") {
		t.Errorf("a get that starts when a put returns is %v (%v): %s", j.Verdict, err, j.Reason)
	}
}

func TestAnOptionThatAModelCannotApplyIsAnError(t *testing.T) {
	five, _ := history.Parse("5")
	for _, c := range []struct {
		model string
		q     checker.Question
		want  string
	}{
		{"list-append", checker.Question{Initial: &five}, "cannot start in that state"},
		{"mutex", checker.Question{Mismatch: true}, "--failed-cas"},
		{"register", checker.Question{NullRead: "never"}, "unknown --null-read"},
		{"register", checker.Question{Txn: txn.Options{Models: several("serializable")}}, "are for transactions"},
		{"set", checker.Question{Txn: txn.Options{Anomalies: several("G1a")}}, "no named anomalies"},
		{"log", checker.Question{Txn: txn.Options{Anomalies: several("lost-writes")}}, "unknown anomaly"},
		{"list-append", checker.Question{Txn: txn.Options{Models: several("serial")}}, "unknown consistency model"},
	} {
		if _, err := judge(t, c.model, "", c.q); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: the error %v lacks %q", c.model, err, c.want)
		}
	}
}
