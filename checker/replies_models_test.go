package checker_test

import (
	"strings"
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
)

func TestMismatchedReplyNeverPasses(t *testing.T) {
	events := func(asked, answered string) string {
		return `{:type :ok, :process 1, :f :txn, :value [[:write :cup 1] [:write :jar 2]]}
			{:type :invoke, :process 0, :f :txn, :value ` + asked + `} {:type :ok, :process 0, :f :txn, :value ` + answered + `}`
	}
	store := func(asked, answered string) string {
		return `{:type :ok, :process 1, :f :write, :value [:cup 1]} {:type :ok, :process 1, :f :write, :value [:jar 1]}
			{:type :invoke, :process 0, ` + asked + `} {:type :ok, :process 0, ` + answered + `}`
	}
	sends := func(answered string) string {
		return `{:type :invoke, :process 0, :f :send, :value [[:send 1 5] [:send 1 6]]} {:type :ok, :process 0, :f :send, :value ` + answered + `}
			{:type :ok, :process 1, :f :poll, :value [[:poll {1 [[0 5] [1 6]]}]]}`
	}
	for _, c := range []struct {
		name, model, text string
		want              history.Verdict // nothing: the file is refused
		reason            string
	}{
		{"registers, as asked", "multi-register", events("[[:read :cup nil] [:read :jar nil]]", "[[:read :cup 1] [:read :jar 2]]"), history.Pass, ""},
		{"registers, the other way round", "multi-register", events("[[:read :cup nil] [:read :jar nil]]", "[[:read :jar 1] [:read :cup 2]]"), history.Fail, "a reply does not match its request"},
		{"registers, one of two", "multi-register", events("[[:read :cup nil] [:read :jar nil]]", "[[:read :cup 1]]"), history.Fail, "a reply does not match its request"},
		{"registers, a read for a write", "multi-register", events("[[:write :cup 3]]", "[[:read :cup 1]]"), history.Fail, "a reply does not match its request"},
		{"a key, as asked", "kv", store(`:f :read, :value [:cup nil]`, `:f :read, :value [:cup 1]`), history.Pass, ""},
		{"another key", "kv", store(`:f :read, :value [:cup nil]`, `:f :read, :value [:jar 1]`), 0, "want the key of the invocation, cup, not jar"},
		{"another key to a write", "kv", store(`:f :write, :value [:cup 1]`, `:f :write, :value [:jar 1]`), 0, "want the key of the invocation, cup, not jar"},
		{"another key of independent registers", "register", store(`:f :read, :value [:cup nil]`, `:f :read, :value [:jar 1]`), 0, "want the key of the invocation, cup, not jar"},
		{"a list that a key holds", "kv", `{:type :ok, :process 1, :f :write, :value ["cup" [1 2]]} {:type :invoke, :process 0, :f :read, :value "cup"} {:type :ok, :process 0, :f :read, :value [1 2]}`, history.Pass, ""},
		{"records, as asked", "log", sends("[[:send 1 [0 5]] [:send 1 [1 6]]]"), history.Pass, ""},
		{"records without their places", "log", sends("[[:send 1 5] [:send 1 6]]"), history.Pass, ""},
		{"one record of two", "log", sends("[[:send 1 [0 5]]]"), 0, "that matches the invocation"},
		{"another record", "log", sends("[[:send 1 [0 5]] [:send 1 [1 7]]]"), 0, "that matches the invocation"},
	} {
		t.Run(c.name, func(t *testing.T) {
			j, err := judge(t, c.model, c.text, checker.Question{})
			switch {
			case err != nil && (c.want != 0 || !strings.Contains(err.Error(), c.reason)), err == nil && c.want == 0:
				t.Errorf("%s, %v, not %s", j.Reason, err, c.reason)
			case err == nil:
				expect(t, j.Result, c.want, c.reason)
			}
		})
	}
}

func TestVacuousHistoryDoesNotPass(t *testing.T) {
	ok := func(f, value string) string { return `{:type :ok, :process 0, :f ` + f + `, :value ` + value + `} ` }
	for _, c := range []struct{ model, blind, more string }{
		{"register", ok(":write", "1") + ok(":write", "2"), ok(":read", "2")},
		{"cas-register", ok(":write", "1"), ok(":cas", "[1 2]")},
		{"multi-register", ok(":txn", "[[:write :x 1]]"), ok(":txn", "[[:read :x 1]]")},
		{"kv", ok(":write", "[:x 1]"), ok(":read", "[:x 1]")},
		{"fifo-queue", ok(":enqueue", "1"), ok(":dequeue", "1")},
		{"unordered-queue", ok(":enqueue", "1"), ok(":dequeue", "1")},
		{"stack", ok(":push", "1"), ok(":pop", "1")},
		{"linearizable-set", ok(":add", "1"), ok(":read", "[1]")},
		{"mutex", ok(":acquire", "nil"), ok(":release", "nil")},
		{"owned-mutex", ok(":acquire", "nil"), ok(":release", "nil")},
		{"fenced-lease", ok(":acquire", "1"), ok(":acquire", "2")},
		{"linearizable-counter", ok(":add", "1"), ok(":read", "1")},
		{"append-log", ok(":append", "1"), ok(":read", "[1]")},
		{"log", ok(":send", "[[:send 1 [0 5]]]"), ok(":poll", "[[:poll {1 [[0 5]]}]]")},
		{"monotonic", ok(":read", "1"), ok(":read", "2")},
		{"unique-ids", ok(":generate", "1"), ok(":generate", "2")},
	} {
		for text, want := range map[string]history.Verdict{c.blind: history.Undetermined, c.blind + c.more: history.Pass} {
			j, err := judge(t, c.model, text, checker.Question{})
			if err != nil || j.Verdict != want {
				t.Errorf("%s: %s: %s %s, %v; want %s", c.model, text, j.Verdict, j.Reason, err, want)
			}
		}
	}
}

func TestEventWithoutValueDoesNotMergeKeys(t *testing.T) {
	// Two registers, of which each is sound, and one would not be.
	const keys = `{:type :ok, :process 0, :f :write, :value [:cup 1]} {:type :ok, :process 0, :f :write, :value [:jar 2]}
		{:type :ok, :process 0, :f :read, :value [:cup 1]} `
	for _, c := range []struct {
		name, event string
		want        history.Verdict // nothing: the file is refused
	}{
		{"an info event that says why", `{:type :invoke, :process 1, :f :write, :value [:cup 3]} {:type :info, :process 1, :f :write, :value :timed-out}`, history.Pass},
		{"one of a read that nobody called", `{:type :info, :process 1, :f :read, :value :timed-out}`, history.Pass},
		{"a failed one", `{:type :fail, :process 1, :f :read, :value "no leader"}`, history.Pass},
		{"one of a write that nobody called", `{:type :info, :process 1, :f :write, :value :timed-out}`, 0},
	} {
		for _, text := range []string{keys + c.event, c.event + keys} {
			if j, err := judge(t, "register", text, checker.Question{}); (err != nil) != (c.want == 0) || err == nil && j.Verdict != c.want {
				t.Errorf("%s: %s %s, %v", c.name, j.Verdict, j.Reason, err)
			}
		}
	}
}
