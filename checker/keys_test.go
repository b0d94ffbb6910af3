package checker_test

import (
	"strings"
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
)

// answered writes events of one process in JSON, each an invocation or its answer in turn, from their members but for
// those that all have.
func answered(lines ...string) string {
	var b strings.Builder
	for i, line := range lines {
		kind := "invoke"
		if i%2 == 1 {
			kind = "ok"
		}
		b.WriteString(`{"process":0,"type":"` + kind + `",` + line + "}\n")
	}
	return b.String()
}

func TestModelsNeverMergeObjectsWithDifferentKeys(t *testing.T) {
	// Two objects, of which each is sound, and one would not be.
	registers := answered(`"f":"write","key":"cup","value":1`, `"f":"write","key":"cup","value":1`,
		`"f":"write","key":"jar","value":2`, `"f":"write","value":2`, `"f":"read","key":"cup"`, `"f":"read","value":1`)
	inside := answered(`"f":"write","value":{"key":"cup","value":1}`, `"f":"write","value":{"key":"cup","value":1}`,
		`"f":"write","value":{"key":"jar","value":2}`, `"f":"write"`, `"f":"read","value":{"key":"cup"}`, `"f":"read","value":{"value":1,"key":"cup"}`)
	locks := answered(`"f":"acquire","key":"cup"`, `"f":"acquire","key":"cup"`, `"f":"acquire","key":"jar"`, `"f":"acquire","key":"jar"`, `"f":"release","key":"cup"`, `"f":"release","key":"cup"`)
	transactions := answered(`"f":"txn","key":1,"value":[["append","x",1]]`, `"f":"txn","key":1,"value":[["append","x",1]]`,
		`"f":"txn","key":2,"value":[["append","x",2]]`, `"f":"txn","key":2,"value":[["append","x",2]]`,
		`"f":"txn","key":1,"value":[["r","x",null]]`, `"f":"txn","key":1,"value":[["r","x",[1]]]`,
		`"f":"txn","key":2,"value":[["r","x",null]]`, `"f":"txn","key":2,"value":[["r","x",[2]]]`)
	for _, c := range []struct {
		name, model, text string
		want              history.Verdict
		reason            string // or the error, where want is nothing
	}{
		{"beside the value", "register", registers, history.Pass, "2 objects"},
		{"in a store", "kv", registers, history.Pass, "2 objects"},
		{"and one of them is wrong", "register", strings.Replace(registers, `"read","value":1`, `"read","value":2`, 1), history.Fail, "cup=2"},
		{"in the value", "cas-register", inside, history.Pass, "2 objects"},
		{"in the value, in a store", "kv", inside, history.Pass, "2 objects"},
		{"in the value, and not of the read", "register", strings.Replace(inside, `,"value":{"key":"cup"}`, "", 1), 0, "line 4, column 1: want a key in each invocation, since the history has the keys cup and jar"},
		{"as null it is none", "register", strings.NewReplacer(`"cup"`, "null", `"jar"`, "null").Replace(registers), history.Fail, ""},
		{"of another key", "register", strings.Replace(registers, `"read","value":1`, `"read","key":"jar","value":1`, 1), 0, "line 6, column 1: want the key of the invocation, cup, not jar"},
		{"on some lines", "register", registers + answered(`"f":"read"`, `"f":"read","value":2`), 0, "line 8, column 1: want a key with its value, since other operations have a key"},
		{"as locks", "mutex", locks, history.Pass, ""},
		{"as queues", "fifo-queue", strings.NewReplacer("write", "enqueue", "read", "dequeue").Replace(registers), history.Pass, ""},
		{"as counters", "linearizable-counter", strings.NewReplacer("write", "add").Replace(registers), history.Pass, ""},
		{"as counters within bounds", "counter", strings.NewReplacer("write", "add").Replace(registers), history.Undetermined, "jar"},
		{"as databases", "list-append", transactions, history.Pass, "each of 2 keys"},
		{"as tuples", "register", `{:type :ok, :process 0, :f :write, :value #jepsen.independent/tuple [1 5]} {:type :ok, :process 0, :f :read, :value 5}`, 0, "want a key with its value"},
		{"records of a queue have none", "fifo-queue", answered(`"f":"enqueue","value":{"key":1,"value":2}`, `"f":"enqueue"`, `"f":"enqueue","value":{"key":2,"value":2}`, `"f":"enqueue"`,
			`"f":"dequeue"`, `"f":"dequeue","value":{"value":2,"key":1}`), history.Pass, "1 object"},
	} {
		t.Run(c.name, func(t *testing.T) {
			j, err := judge(t, c.model, c.text, checker.Question{})
			switch {
			case err != nil && (c.want != 0 || !strings.Contains(err.Error(), c.reason)):
				t.Errorf("%v, not %s", err, c.reason)
			case err == nil:
				expect(t, j.Result, c.want, c.reason)
			}
		})
	}
}

func TestModelsValidateAndUseInitialValue(t *testing.T) {
	const (
		bank = `{:type :ok, :process 0, :f :read, :value {1 50, 2 50}}
			{:type :invoke, :process 0, :f :transfer, :value {:from 1, :to 2, :amount 5}} {:type :ok, :process 0, :f :transfer}
			{:type :invoke, :process 0, :f :read} {:type :ok, :process 0, :f :read, :value {1 45, 2 55}}`
		once    = `{:type :ok, :process 0, :f :read, :value {1 50, 2 50}}`
		strs    = `{:type :ok, :process 0, :f :read, :value "a"} {:type :invoke, :process 0, :f :cas, :value ["a" "b"]} {:type :ok, :process 0, :f :cas, :value ["a" "b"]} {:type :ok, :process 0, :f :read, :value "b"}`
		floats  = `{:type :ok, :process 0, :f :read, :value 1.0}`
		store   = `{:type :ok, :process 0, :f :read, :value ["x" 1]} {:type :ok, :process 1, :f :read, :value ["y" 2]}`
		several = `{:type :ok, :process 0, :f :txn, :value [[:r :x 1] [:r "y" :b]]}`
	)
	for _, c := range []struct {
		model, text, initial string
		want                 history.Verdict
		reason               string // or the error, where want is nothing
	}{
		{"bank", bank, `{"1":50,"2":50}`, history.Pass, ""},
		{"bank", bank, `{1 50, 2 50}`, history.Pass, ""},
		{"bank", bank, `100`, history.Pass, ""},
		{"bank", bank, `1e2`, history.Pass, ""},
		{"bank", bank, `null`, history.Pass, ""},
		{"bank", bank, `{"1":50,"2":40}`, history.Fail, "a total of 100 instead of 90"},
		{"bank", bank, `{"1":40,"2":60}`, history.Fail, "read balances that differ from the initial ones"},
		{"bank", bank, `abc`, 0, ", not with abc"},
		{"bank", bank, `{"1":50,"2":"x"}`, 0, ", not with x in account 2"},
		{"bank", bank, `{"1":150,"2":-50}`, 0, ", not with -50 in account 2"},
		{"bank", bank, `{}`, 0, "no account"},
		{"bank", once, ``, history.Undetermined, "the only read of all accounts has a total of 100"},
		{"bank", once, `100`, history.Pass, ""},
		{"bank", strings.Replace(once, "2 50", "2 -50", 1), ``, history.Fail, "below its limit"},
		{"register", strs, `a`, history.Pass, ""},
		{"register", strs, `"a"`, history.Pass, ""},
		{"register", strings.ReplaceAll(strs, `"a"`, ":a"), `a`, history.Pass, ""},
		{"register", strings.Replace(strs, `"a"`, ":a", 1), `a`, history.Fail, ""},
		{"register", floats, `1`, history.Pass, ""},
		{"register", floats, `1.5`, history.Fail, ""},
		{"kv", store, `{"x":1,"y":2}`, history.Pass, ""},
		{"kv", store, `{"x":2,"y":1}`, history.Fail, ""},
		{"multi-register", several, `{"x":1,"y":"b"}`, history.Pass, ""},
		{"multi-register", several, `{"x":1,"y":"c"}`, history.Fail, ""},
		{"multi-register", `{:type :fail, :process 0, :f :txn, :value [[:write :x 1]]}`, ``, history.Undetermined, ""},
		{"bank", `{:type :ok, :process 0, :f :read, :value [[1 50] [2 50]]}`, `100`, history.Pass, ""},
		{"bank", `{:type :ok, :process 0, :f :read, :value 100}`, `100`, 0, "not read 100"},
		{"counter", floats, `x`, 0, "the initial value of a counter must be a number"},
		{"linearizable-counter", floats, `{"a":1}`, 0, "must be an integer"},
	} {
		var q checker.Question
		if c.initial != "" {
			v, err := history.Parse(c.initial)
			if err != nil {
				t.Fatal(err)
			}
			q.Initial = &v
		}
		j, err := judge(t, c.model, c.text, q)
		if err != nil && (c.want != 0 || !strings.Contains(err.Error(), c.reason)) || err == nil && (j.Verdict != c.want || !strings.Contains(j.Reason, c.reason)) {
			t.Errorf("%s --initial %s: %s, %v\nwant %s", c.model, c.initial, j.Reason, err, c.reason)
		}
	}
}

func TestErrorReasonIsNotParsedAsValue(t *testing.T) {
	for model, text := range map[string]string{
		"list-append":      `{:type :invoke, :process 0, :f :txn, :value [[:append :x 1]]} {:type :info, :process 0, :f :txn, :value :timed-out} {:type :ok, :process 1, :f :txn, :value [[:r :x [1]]]}`,
		"rw-register":      `{:type :invoke, :process 0, :f :txn, :value [[:w :x 1]]} {:type :fail, :process 0, :f :txn, :value "conflict"} {:type :ok, :process 1, :f :txn, :value [[:w :x 2]]} {:type :ok, :process 1, :f :txn, :value [[:r :x 2]]}`,
		"register":         `{:type :invoke, :process 0, :f :write, :value [7 1]} {:type :info, :process 0, :f :write, :value :timed-out} {:type :ok, :process 1, :f :read, :value [7 1]}`,
		"set":              `{:type :ok, :process 0, :f :add, :value 1} {:type :invoke, :process 1, :f :read} {:type :info, :process 1, :f :read, :value :timed-out} {:type :ok, :process 0, :f :read, :value [1]}`,
		"counter":          `{:type :invoke, :process 0, :f :read} {:type :info, :process 0, :f :read, :value :timed-out} {:type :ok, :process 1, :f :read, :value 0}`,
		"total-queue":      `{:type :ok, :process 0, :f :enqueue, :value 1} {:type :invoke, :process 1, :f :dequeue} {:type :info, :process 1, :f :dequeue, :value :timed-out} {:type :ok, :process 0, :f :dequeue, :value 1}`,
		"bank":             `{:type :invoke, :process 1, :f :read} {:type :info, :process 1, :f :read, :value :timed-out} {:type :ok, :process 0, :f :read, :value {1 1}} {:type :ok, :process 0, :f :read, :value {1 1}}`,
		"log":              `{:type :ok, :process 0, :f :send, :value [[:send 1 [0 5]]]} {:type :invoke, :process 1, :f :poll, :value [[:poll]]} {:type :info, :process 1, :f :poll, :value :timed-out} {:type :ok, :process 0, :f :poll, :value [[:poll {1 [[0 5]]}]]}`,
		"multi-register":   `{:type :invoke, :process 0, :f :txn, :value [[:write :x 1]]} {:type :info, :process 0, :f :txn, :value :timed-out} {:type :ok, :process 1, :f :txn, :value [[:read :x 1]]}`,
		"linearizable-set": `{:type :ok, :process 0, :f :add, :value 1} {:type :invoke, :process 1, :f :read} {:type :info, :process 1, :f :read, :value :timed-out} {:type :ok, :process 0, :f :read, :value #{1}}`,
	} {
		j, err := judge(t, model, text, checker.Question{})
		if err != nil || j.Verdict != history.Pass {
			t.Errorf("%s: %s %v", model, j.Reason, err)
		}
	}
}

func TestModelsAcceptLabMessageTypes(t *testing.T) {
	line := func(i string, in, out string) string {
		return `{"index":` + i + `,"client":"c` + i + `","in":` + in + `,"out":` + out + `,"call":1` + i + `0,"return":1` + i + `5,"outcome":"ok"}` + "\n"
	}
	for _, c := range []struct{ model, text, wrong, right string }{
		{"set", line("0", `{"type":"add","element":1}`, `{"type":"add_ok"}`) + line("1", `{"type":"read"}`, `{"type":"read_ok","value":[1]}`), "[2]", "[1]"},
		{"counter", line("0", `{"type":"add","delta":5}`, `{"type":"add_ok"}`) + line("1", `{"type":"read"}`, `{"type":"read_ok","value":5}`), "value\":6", "value\":5"},
		{"set-full", line("0", `{"type":"broadcast","message":1}`, `{"type":"broadcast_ok"}`) + line("1", `{"type":"read"}`, `{"type":"read_ok","messages":[1]}`), "[2]", "[1]"},
		{"unique-ids", line("0", `{"type":"generate"}`, `{"type":"generate_ok","id":"a"}`) + line("1", `{"type":"generate"}`, `{"type":"generate_ok","id":"b"}`), `"a"`, `"b"`},
		{"log", line("0", `{"type":"send","key":"1","msg":7}`, `{"type":"send_ok","offset":3}`) + line("1", `{"type":"list_committed_offsets","keys":["1"]}`, `{"type":"list_committed_offsets_ok","offsets":{}}`) +
			line("2", `{"type":"poll","offsets":{"1":0}}`, `{"type":"poll_ok","msgs":{"1":[[3,7]]}}`) + line("3", `{"type":"commit_offsets","offsets":{"1":3}}`, `{"type":"commit_offsets_ok"}`), "[[3,8]]", "[[3,7]]"},
	} {
		for text, want := range map[string]history.Verdict{c.text: history.Pass, strings.Replace(c.text, c.right, c.wrong, 1): history.Fail} {
			j, err := judge(t, c.model, text, checker.Question{})
			if err != nil || j.Verdict != want {
				t.Errorf("%s: %s %s, %v; want %s", c.model, j.Verdict, j.Reason, err, want)
			}
		}
	}
}
