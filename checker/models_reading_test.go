package checker_test

import (
	"fmt"
	"strings"
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
)

func several(all ...string) []string { return all }

func TestNullReadIsJudgedOrReported(t *testing.T) {
	gone := several("0 write [:k 1]", "0 read [:k nil] -> [:k 1]", "0 read [:k nil] -> [:k nil]")
	runWhole(t, []wholeCase{
		{name: "all is lost", models: "linearizable-set", lines: several("0 add 1", "0 read nil -> [1]", "0 read nil"), want: history.Fail},
		{name: "all is lost", models: "append-log", lines: several("0 append 1", "0 read nil -> [1]", "0 read nil"), want: history.Fail},
		{name: "empty", models: "linearizable-set append-log", lines: several("0 read nil"), want: history.Pass, assumes: "empty collection"},
		{name: "unobserved", models: "linearizable-set", nullRead: "unobserved", lines: several("0 add 1", "0 read nil -> [1]", "0 read nil"), want: history.Pass, assumes: "not checked"},
		{name: "a key is gone", models: "kv", lines: gone, want: history.Fail},
		{name: "a key is gone", models: "kv", initial: `{"k":1}`, lines: gone[2:], want: history.Fail},
		{name: "a key is deleted", models: "kv register", lines: several(gone[0], "0 delete [:k nil]", gone[2]), want: history.Undetermined, reason: "no reply shows", assumes: "found no key"},
		{name: "a deleted key has no initial value", models: "kv", initial: `{"k":1}`, lines: several("0 delete :k", gone[1]), want: history.Fail},
		{name: "ignored", models: "register cas-register", nullRead: "unobserved", lines: append(gone, gone[2]), want: history.Pass, assumes: "(2 times, first in line 6)"},
		{name: "ignored", models: "linearizable-counter", nullRead: "unobserved", lines: several("0 read nil -> 0", "0 add 1", "0 read nil", "0 read nil -> 1"), want: history.Pass, assumes: "not checked"},
		{name: "initial", models: "linearizable-counter", nullRead: "initial", lines: several("0 add 1", "0 read nil"), want: history.Fail},
		{name: "no key", models: "kv", lines: several(gone[0], "0 read nil"), refusedAt: 4, reason: "a key for read"},
	})
}

func TestACompletionMustMatchItsInvocation(t *testing.T) {
	var cases []wholeCase
	for models, f := range map[string]string{
		"register cas-register": "write", "fifo-queue unordered-queue": "enqueue", "stack": "push", "linearizable-set": "remove", "append-log": "append",
	} {
		cases = append(cases,
			wholeCase{name: "value", models: models, lines: several("0 " + f + " 1 -> 2"), refusedAt: 2, reason: "that matches the invocation"},
			wholeCase{name: "false", models: models, lines: several("0 " + f + " 1 -> false"), refusedAt: 2, reason: "the type fail"},
			wholeCase{name: "failed", models: models, lines: several("0 invoke "+f+" 1", "0 fail "+f+" 2"), refusedAt: 2},
			wholeCase{name: "acknowledged", models: models, lines: several("0 "+f+" 1 -> true", "0 "+f+" 2 -> :ok"), want: history.Undetermined})
	}
	for _, m := range checker.Models {
		for _, kind := range several("ok", "fail", "info") {
			cases = append(cases, wholeCase{name: kind, models: m.Name, lines: several("0 invoke read nil", "0 "+kind+" other nil"),
				refusedAt: 2, reason: "which was invoked in line 1"})
		}
	}
	runWhole(t, append(cases, []wholeCase{
		{name: "value", models: "kv register", lines: several("0 write [:k 1] -> [:k 2]"), refusedAt: 2},
		{name: "false", models: "kv", lines: several("0 delete :k -> false"), refusedAt: 2},
		{name: "value", models: "cas-register", lines: several("0 cas [1 2] -> [1 3]"), refusedAt: 2},
		{name: "value at an offset", models: "append-log", lines: several("0 append 1 -> [0 2]"), refusedAt: 2},
		{name: "a pair is no offset", models: "append-log", lines: several("0 append [7 2]", "0 read nil -> [[7 2]]"), want: history.Pass},
		{name: "new value", models: "linearizable-counter", lines: several("0 add 1", "0 add 1 -> 2"), want: history.Pass, assumes: "new value"},
		{name: "previous value", models: "counter linearizable-counter", lines: several("0 add 2 -> 0", "0 add 3 -> 2"), want: history.Pass, assumes: "previous"},
		{name: "previous and new", models: "counter linearizable-counter", lines: several("0 add 2 -> 0", "0 add 3 -> 5"), want: history.Fail},
		{name: "capitals", models: "linearizable-counter", lines: several("0 Add 1", "0 READ nil -> 2"), want: history.Fail},
		{name: "wrong new value", models: "linearizable-counter", lines: several("0 add 1", "0 add 1 -> 3"), want: history.Fail},
	}...))
}

func TestReadOfAFailedWriteNamesThatWrite(t *testing.T) {
	const named = "2 (client 1, 4 ns) was rejected, but may have taken effect"
	runWhole(t, []wholeCase{
		{name: "write", models: "register cas-register", want: history.Fail, reason: named,
			lines: several("0 write 1", "1 invoke write 2", "1 fail write 2", "2 read nil -> 2")},
		{name: "cas", models: "cas-register", want: history.Fail, reason: named,
			lines: several("0 write 1", "1 invoke cas [1 2]", "1 fail cas [1 2]", "2 read nil -> 2")},
		{name: "key", models: "kv register", want: history.Fail, reason: named,
			lines: several("0 write [:k 1]", "1 invoke write [:k 2]", "1 fail write [:k 2]", "2 read [:k nil] -> [:k 2]")},
	})
}

func TestOKWithFalseIsARefusal(t *testing.T) {
	runWhole(t, []wholeCase{
		{name: "yet applied", models: "cas-register", lines: several("0 write 1", "0 cas [3 2] -> false", "0 read nil -> 2"), want: history.Fail},
		{name: "refused", models: "cas-register", lines: several("0 write 1", "0 cas [3 2] -> false", "0 read nil -> 1"), want: history.Pass, assumes: "had no effect"},
		{name: "wrongly refused", models: "cas-register kv", lines: several("0 write [:k 1]", "0 cas [:k [1 2]] -> [:k false]"), want: history.Fail},
		{name: "without its key", models: "cas-register kv", lines: several("0 write [:k 1]", "0 write [:j 3]", "0 cas [:k [3 2]] -> false", "0 read [:k nil] -> [:k 1]"), want: history.Pass},
		{name: "held", models: "mutex owned-mutex", lines: several("0 acquire nil -> true", "1 acquire nil -> false"), want: history.Pass},
		{name: "not released", models: "mutex owned-mutex", lines: several("0 acquire nil", "0 release nil -> false", "1 acquire nil"), want: history.Fail},
		{name: "fenced", models: "fenced-lease", lines: several("0 acquire nil -> 1", "1 acquire nil -> 2", "1 use 2", "0 use 1 -> false"), want: history.Pass},
		{name: "failed", models: "cas-register", lines: several("0 write 1", "0 invoke cas [1 2]", "0 fail cas [1 2]", "0 read nil -> 1"), want: history.Pass, assumes: "--failed-cas"},
	})
}

func TestAPassNeverRestsOnUnknownStartTimes(t *testing.T) {
	many := strings.Split(strings.Repeat("0 write 1\n", 1000)+"0 read nil -> 1\n1 ok write 2", "\n")
	runWhole(t, []wholeCase{
		{name: "one process", models: "register", lines: several("0 ok write 1", "0 ok write 2", "0 ok read 1"), want: history.Fail},
		{name: "stale", models: "register", lines: several("0 ok write 1", "1 ok write 2", "2 ok read 1"), want: history.Undetermined, reason: "line 1 has no invocation"},
		{name: "stale", models: "set-full", lines: several("0 ok add 1", "0 ok read [1]", "1 ok read []"), want: history.Undetermined},
		{name: "stale", models: "list-append", lines: several("0 ok txn [[:append :x 1]]", "0 ok txn [[:r :x [1]]]", "1 ok txn [[:r :x []]]"), want: history.Undetermined},
		{name: "fresh", models: "register", lines: several("0 ok write 1", "1 ok write 2", "2 ok read 2"), want: history.Pass, assumes: "without an invocation"},
		{name: "late in the file", models: "register", lines: many, want: history.Undetermined, reason: "line 2003"},
	})
	j, err := judge(t, "register", `{:type :ok, :f :write, :value 1} {:type :ok, :f :write, :value 2} {:type :ok, :f :read, :value 1}`, checker.Question{})
	if err != nil || j.Verdict != history.Fail {
		t.Errorf("without processes: %s %s, %v", j.Verdict, j.Reason, err)
	}
}

func TestKeysMayBeComposite(t *testing.T) {
	for _, keys := range [][2]string{{"[:users 1]", "[:users 2]"}, {"{:id 1}", "{:id 2}"}} {
		of := func(text string) []string {
			return strings.Split(strings.NewReplacer("A", keys[0], "B", keys[1]).Replace(text), "; ")
		}
		const writes = "0 write [A 10]; 0 write [B 20]; "
		runWhole(t, []wholeCase{
			{name: "fresh", models: "register cas-register kv", lines: of(writes + "1 read [A nil] -> [A 10]"), want: history.Pass, reason: "2 objects"},
			{name: "another key's value", models: "register kv", lines: of(writes + "1 read [A nil] -> [A 20]"), want: history.Fail},
			{name: "another key", models: "register kv", lines: of(writes + "1 read [A nil] -> [B 20]"), refusedAt: 6},
			{name: "the key alone", models: "kv", lines: of(writes + "0 delete B; 1 read A -> 10; 1 read B -> [B nil]"), want: history.Pass},
			{name: "queues", models: "fifo-queue", lines: of("0 enqueue [A 1]; 0 enqueue [B 2]; 0 dequeue [B nil] -> [B 2]"), want: history.Pass, assumes: "separate object"},
			{name: "sets", models: "set linearizable-set", lines: of("0 add [A 1]; 0 add [B 2]; 0 read [A nil] -> [A [1]]; 0 read [B nil] -> [B [2]]"), want: history.Pass},
			{name: "transactions", models: "multi-register rw-register", want: history.Pass,
				lines: of("0 txn [A [[:w :x 1]]]; 0 txn [B [[:w :x 2]]]; 0 txn [A [[:r :x nil]]] -> [A [[:r :x 1]]]; 0 txn [B [[:r :x nil]]] -> [B [[:r :x 2]]]")},
			{name: "plain values", models: "register", lines: of(writes + "1 read nil -> [A 10]"), want: history.Fail},
		})
	}
}

func TestAStoreOfStringsAppends(t *testing.T) {
	runWhole(t, []wholeCase{
		{name: "appended", models: "kv", lines: several(`0 get [:k nil] -> [:k ""]`, `0 append [:k "a"]`, `0 append [:k "b c"]`, `0 get [:k nil] -> [:k "ab c"]`), want: history.Pass, assumes: "missing key"},
		{name: "reordered", models: "kv", lines: several(`0 put [:k "a"]`, `0 append [:k "b"]`, `0 get [:k nil] -> [:k "ba"]`), want: history.Fail},
		{name: "applied twice", models: "kv", lines: several(`0 append [:k "a"]`, `0 get [:k nil] -> [:k "aa"]`), want: history.Fail},
		{name: "lost", models: "kv", lines: several(`0 put [:k "a"]`, `0 get [:k nil] -> [:k ""]`), want: history.Fail},
		{name: "emptied", models: "kv", lines: several(`0 get [:k nil] -> [:k ""]`, `0 put [:k ""]`), want: history.Pass, assumes: `initial value is ""`},
		{name: "a number is no string", models: "kv", lines: several(`0 append [:k "5"]`, `0 get [:k nil] -> [:k 5]`), want: history.Fail},
		{name: "a number is not appended", models: "kv", lines: several(`0 append [:k 5]`), refusedAt: 2, reason: "append-log"},
	})
}

func TestPorcupinesOperationsAreJudged(t *testing.T) {
	saved := func(ops ...string) string {
		for i, op := range ops {
			in, out, _ := strings.Cut(op, " -> ")
			ops[i] = fmt.Sprintf(`{"ClientId":%d,"Input":{"Key":"k",%s},"Call":%d,"Output":{%s},"Return":%d}`, i, in, 10*i, out, 10*i+5)
		}
		return "[" + strings.Join(ops, ",") + "]"
	}
	const first = `"Op":1,"Value":"a","Version":0 -> "Value":"","Version":0,"Err":"OK"`
	for text, want := range map[string]history.Verdict{
		saved(`"Op":1,"Value":"a" -> "Value":""`, `"Op":3,"Value":"b" -> "Value":"a"`, `"Op":0,"Value":"" -> "Value":"ab"`): history.Pass,
		saved(`"Op":1,"Value":"a" -> "Value":""`, `"Op":3,"Value":"b" -> "Value":""`):                                       history.Fail,
		saved(`"Op":0,"Version":0 -> "Value":"","Err":"ErrNoKey"`, first, `"Op":0 -> "Value":"a","Version":1`):              history.Pass,
		saved(first, `"Op":0 -> "Value":"a","Version":2`):                                                                   history.Fail,
		saved(first, first): history.Fail,
		saved(first, `"Op":1,"Value":"b","Version":0 -> "Err":"ErrVersion"`):                        history.Pass,
		saved(first, `"Op":1,"Value":"b","Version":1 -> "Err":"ErrVersion"`):                        history.Fail,
		saved(first, `"Op":1,"Value":"b","Version":1 -> "Err":"ErrMaybe"`, `"Op":0 -> "Value":"b"`): history.Pass,
		saved(first, `"Op":1,"Value":"b","Version":7 -> "Err":"ErrMaybe"`, `"Op":0 -> "Value":"b"`): history.Fail,
	} {
		if j, err := judge(t, "kv", text, checker.Question{}); err != nil || j.Verdict != want {
			t.Errorf("%s: %s %s (%v), want %s", text, j.Verdict, j.Reason, err, want)
		}
	}
}

func TestClientsThatChangeKeysAtOneInstantStayInOrder(t *testing.T) {
	const text = `{"index":0,"client":"a","in":{"f":"write","key":"x","value":1},"call":0,"return":10,"outcome":"ok"}
		{"index":1,"client":"b","in":{"f":"write","key":"y","value":1},"call":0,"return":10,"outcome":"ok"}
		{"index":2,"client":"a","in":{"f":"read","key":"y"},"out":{"value":5},"call":10,"return":20,"outcome":"ok"}
		{"index":3,"client":"b","in":{"f":"read","key":"x"},"out":{"value":%d},"call":10,"return":20,"outcome":"ok"}`
	initial, _ := history.Parse(`{"x":4,"y":5}`)
	for _, model := range several("kv", "register", "cas-register") {
		for read, want := range map[int]history.Verdict{4: history.Fail, 1: history.Pass} {
			j, err := judge(t, model, fmt.Sprintf(text, read), checker.Question{Initial: &initial})
			if err != nil || j.Verdict != want {
				t.Errorf("%s, x=%d: %s %s (%v), want %s", model, read, j.Verdict, j.Reason, err, want)
			}
		}
	}
}

func TestModelsStartInTheGivenInitialState(t *testing.T) {
	twice := several("0 acquire nil", "1 acquire nil")
	runWhole(t, []wholeCase{
		{name: "unlocked", models: "mutex owned-mutex", initial: "unlocked", lines: twice, want: history.Fail},
		{name: "locked", models: "mutex", initial: "locked", lines: twice[1:], want: history.Fail},
		{name: "locked and released", models: "mutex", initial: "locked", lines: several("0 release nil", twice[1]), want: history.Pass},
		{name: "filled", models: "fifo-queue", initial: "[a b]", lines: several("0 dequeue nil -> :a", "0 dequeue nil -> :b"), want: history.Pass},
		{name: "filled", models: "stack", initial: "[1 2]", lines: several("0 pop nil -> 1"), want: history.Fail},
		{name: "filled", models: "linearizable-set append-log", initial: "[1 2]", lines: several("0 read nil -> [1 2]"), want: history.Pass},
		{name: "inferred", models: "register", lines: several("0 read nil -> 0"), want: history.Pass, assumes: "initial value is 0"},
	})
}

func TestASearchThatRunsOutNamesTheFlagAndTheModel(t *testing.T) {
	text := script("0 write 1", "0 cas [1 2]", "0 write 1", "0 cas [1 2]", "0 read nil -> 2")
	j, err := judge(t, "cas-register", text, checker.Question{Steps: 1})
	if err != nil || j.Verdict != history.Undetermined || !strings.Contains(j.Reason, "--model cas-register needs a higher --budget than 1") {
		t.Errorf("%s %s, %v", j.Verdict, j.Reason, err)
	}
}
