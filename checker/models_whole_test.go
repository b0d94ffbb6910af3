package checker_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/txn"
)

// script returns a history in EDN. The line "0 add 1 -> 2" is an invocation with the value 1 and an ok completion with
// the value 2; without an arrow both values are equal. Other lines are single events, as for told.
func script(lines ...string) string {
	var all []string
	for _, line := range lines {
		part := strings.SplitN(line, " ", 3)
		if slices.Contains([]string{"invoke", "ok", "fail", "info"}, part[1]) {
			all = append(all, line)
			continue
		}
		in, out, differs := strings.Cut(part[2], " -> ")
		if !differs {
			out = in
		}
		all = append(all, part[0]+" invoke "+part[1]+" "+in, part[0]+" ok "+part[1]+" "+out)
	}
	return told(all...)
}

// A wholeCase is a history and the judgement of each of some models.
type wholeCase struct {
	name, models      string
	lines             []string
	initial, nullRead string
	want              history.Verdict
	refusedAt         int    // the line of the refusal, in place of want
	reason, assumes   string // parts of the reason or the refusal, and of an assumption
}

func runWhole(t *testing.T, cases []wholeCase) {
	for _, c := range cases {
		for model := range strings.FieldsSeq(c.models) {
			t.Run(model+"/"+c.name, func(t *testing.T) {
				q := checker.Question{NullRead: c.nullRead}
				if c.initial != "" {
					v, err := history.Parse(c.initial)
					if err != nil {
						t.Fatal(err)
					}
					q.Initial = &v
				}
				j, err := judge(t, model, script(c.lines...), q)
				if c.refusedAt > 0 {
					var at *history.SyntaxError
					if !errors.As(err, &at) || at.Line != c.refusedAt || !strings.Contains(at.Want, c.reason) {
						t.Fatalf("got %s (%v), want a refusal of line %d with %q", j.Verdict, err, c.refusedAt, c.reason)
					}
					return
				}
				if err != nil {
					t.Fatal(err)
				}
				expect(t, j.Result, c.want, c.reason)
				if all := strings.Join(j.Assumptions, "\n"); !strings.Contains(all, c.assumes) {
					t.Errorf("assumptions %q lack %q", all, c.assumes)
				}
			})
		}
	}
}

const (
	setModels   = "set jepsen-set exactly-once-set set-full jepsen-set-full"
	queueModels = "total-queue jepsen-total-queue ordered-queue at-least-once-queue"
	sendOne     = "0 send [[:send :t 1]] -> [[:send :t [0 1]]]"
	pollOne     = "1 poll [[:poll]] -> [[:poll {:t [[0 1]]}]]"
	transferTwo = "0 transfer {:from 0 :to 1 :amount 2}"
)

func TestNullIsTheEmptyCollection(t *testing.T) {
	emptied := []string{"0 add 4", "1 read nil -> [4]", "1 read nil"}
	drained := []string{"0 enqueue 4", "1 drain nil"}
	robbed := []string{"0 read nil -> {0 5 1 5}", "0 read nil -> {0 5 1 5}", "0 read nil"}
	reset := []string{"0 add 1", "1 read nil -> 1", "1 read nil -> 1", "1 read nil"}
	skipped := []string{sendOne, "0 send [[:send :t 2]] -> [[:send :t [1 2]]]", "1 poll [[:poll]] -> [[:poll nil]]",
		"1 poll [[:poll]] -> [[:poll {:t [[1 2]]}]]"}
	runWhole(t, []wholeCase{
		{name: "default", models: setModels, lines: emptied, want: history.Fail, assumes: "empty collection"},
		{name: "initial", models: setModels, lines: emptied, nullRead: "initial", want: history.Fail},
		{name: "unobserved", models: setModels, lines: emptied, nullRead: "unobserved", want: history.Pass, assumes: "observed nothing"},
		{name: "before the first add", models: setModels, lines: []string{"1 read nil", "0 add 4", "1 read nil -> [4]"}, want: history.Pass},
		{name: "of one key", models: setModels, lines: []string{"0 add [:k 4]", "1 read [:k nil] -> [:k [4]]", "1 read [:k nil]"}, want: history.Fail},
		{name: "default", models: queueModels, lines: drained, want: history.Fail, assumes: "empty collection"},
		{name: "unobserved", models: queueModels, lines: drained, nullRead: "unobserved", want: history.Undetermined},
		{name: "default", models: "bank", lines: robbed, want: history.Fail, reason: "a total of 0 instead of 10"},
		{name: "unobserved", models: "bank", lines: robbed, nullRead: "unobserved", want: history.Pass, assumes: "observed nothing"},
		{name: "always null", models: "bank", lines: []string{"0 read nil", "0 read nil"}, want: history.Undetermined},
		{name: "default", models: "log", lines: skipped, want: history.Fail, assumes: "empty collection"},
		{name: "unobserved", models: "log", lines: skipped, nullRead: "unobserved", want: history.Undetermined},
		{name: "unobserved", models: "counter monotonic", nullRead: "unobserved", lines: reset, want: history.Pass, assumes: "observed nothing"},
		{name: "initial", models: "counter monotonic", lines: reset, nullRead: "initial", want: history.Fail},
		{name: "an id is required", models: "unique-ids", lines: []string{"0 generate nil"}, refusedAt: 2, reason: "not null"},
	})
}

func TestModelsParseOrRejectEveryUpdate(t *testing.T) {
	var cases []wholeCase
	for _, u := range []struct{ models, update, other, read string }{
		{setModels, "0 add 1", "2", "1 read nil -> [1]"},
		{queueModels, "0 enqueue 1", "2", "1 drain nil -> [1]"},
		{"causal-reverse", "0 write 1", "2", "0 write 2;1 read nil -> [1 2]"},
		{"counter", "0 add 1", ":timeout", "1 read nil -> 1"},
		{"bank", transferTwo, "{:from 0 :to 1 :amount 3}", "1 read nil -> {0 3 1 7};1 read nil -> {0 3 1 7}"},
		{"log", "0 send [[:send :t 1]]", "{:t 0}", pollOne},
		{"log", "0 assign [:t]", "[:u]", sendOne + ";" + pollOne},
		{"log", "0 commit {:u 0}", "{:u 1}", sendOne + ";" + pollOne},
	} {
		for _, ack := range []string{"nil", "true", `"OK"`} {
			lines := append([]string{u.update + " -> " + ack}, strings.Split(u.read, ";")...)
			cases = append(cases, wholeCase{name: ack, models: u.models, lines: lines, want: history.Pass})
		}
		cases = append(cases,
			wholeCase{name: "false", models: u.models, lines: []string{u.update + " -> false"}, refusedAt: 2, reason: "false"},
			wholeCase{name: "another value", models: u.models, lines: []string{u.update + " -> " + u.other}, refusedAt: 2})
	}
	runWhole(t, append(cases, []wholeCase{
		{name: "no element", models: setModels, lines: []string{"0 add nil"}, refusedAt: 2, reason: "a value for add"},
		{name: "the element is in the info event", models: "set", lines: []string{"0 add 1", "2 invoke add", "2 info add 2", "1 read nil -> [1 2]"}, want: history.Pass},
		{name: "no amount", models: "bank", lines: []string{"0 transfer {:from 0 :to 1 :sum 2}"}, refusedAt: 2},
		{name: "an unreadable balance", models: "bank", lines: []string{`0 read nil -> {0 "$5"}`}, refusedAt: 2, reason: "$5"},
		{name: "the new value", models: "counter", lines: []string{"0 add 2", "0 add 2 -> 4"}, want: history.Pass, assumes: "new value"},
		{name: "a wrong new value", models: "counter", lines: []string{"0 add 2 -> 1", "1 read nil -> 2"}, want: history.Fail, assumes: "new value"},
		{name: "an unknown function", models: "log", lines: []string{sendOne, pollOne, "2 final-poll [[:poll]]"}, refusedAt: 6, reason: "final-poll"},
		{name: "steps under another function", models: "log", lines: []string{"2 crash [[:poll]] -> [[:poll {:t [[0 9]]}]]"}, refusedAt: 2},
		{name: "records outside a step", models: "log", lines: []string{"2 poll [[:poll]] -> {:t [[0 9]]}"}, refusedAt: 2},
		{name: "records without a log", models: "log", lines: []string{"2 poll [[:poll]] -> [[:poll [[0 9]]]]"}, refusedAt: 2},
		{name: "a log without a list", models: "log", lines: []string{"2 poll [[:poll]] -> [[:poll {:t 9}]]"}, refusedAt: 2},
		{name: "an offset that is text", models: "log", lines: []string{`0 send [[:send :t 1]] -> [[:send :t ["x" 1]]]`}, refusedAt: 2},
		{name: "an info event that stops early", models: "log", want: history.Pass, lines: []string{sendOne, pollOne,
			"2 invoke txn [[:send :u 1] [:send :u 2]]", "2 info txn [[:send :u [0 1]]]", "1 poll [[:poll]] -> [[:poll {:u [[0 1] [1 2]]}]]"}},
		{name: "an unknown function", models: "monotonic", lines: []string{"0 read nil -> 2", "0 final-read nil -> 1"}, refusedAt: 4},
	}...))
}

func TestAPassListsWhatItDidNotCheck(t *testing.T) {
	vanished := []string{"0 add 6", "1 read nil -> #{6}", "1 read nil -> #{}", "1 read nil -> #{6}"}
	late := []string{"0 add 6", "1 read nil -> #{}", "1 read nil -> #{6}"}
	runWhole(t, []wholeCase{
		{name: "an element vanishes and returns", models: "set-full", lines: vanished, want: history.Fail, reason: "does not have it"},
		{name: "an acknowledged element appears late", models: "set-full", lines: late, want: history.Fail},
		{name: "an element without an add vanishes and returns", models: "set-full", lines: vanished[1:], want: history.Fail, reason: "no client tried"},
		{name: "stale reads", models: "jepsen-set-full", lines: vanished, want: history.Pass, assumes: "stale reads"},
		{name: "earlier reads", models: "set jepsen-set", lines: vanished, want: history.Pass, assumes: "only the last read"},
		{name: "a duplicate", models: "set jepsen-set jepsen-set-full", lines: []string{"0 add 6", "1 read nil -> [6 6]"}, want: history.Pass,
			reason: "1 duplicated element", assumes: "exactly-once-set rejects"},
		{name: "a late add", models: "set-full", lines: []string{"0 add 6", "1 read nil -> [6]", "0 add 7"}, want: history.Undetermined, reason: "end the history with a read"},
		{name: "a late add", models: "jepsen-set-full", lines: []string{"0 add 6", "1 read nil -> [6]", "0 add 7"}, want: history.Pass, assumes: "after the last read"},
		{name: "only late adds", models: setModels, lines: []string{"1 read nil -> []", "0 add 7"}, want: history.Undetermined},
		{name: "writes", models: "monotonic", lines: []string{"0 read nil -> 1", "0 write 2", "0 read nil -> 2"}, want: history.Pass, assumes: "only reads"},
		{name: "the start", models: "counter", lines: []string{"0 add 1", "0 read nil -> 1"}, want: history.Pass, assumes: "starts at 0"},
		{name: "a rebalance", models: "log", lines: []string{sendOne, "1 subscribe [:t]", pollOne, pollOne}, want: history.Pass, assumes: "rebalanced"},
	})
	for model, lines := range map[string][]string{
		"set":         {"0 add 1", "0 read nil -> [1]"},
		"total-queue": {"0 enqueue 1", "0 drain nil -> [1]"},
		"log":         {"1" + sendOne[1:], "1 subscribe [:t]", pollOne},
	} {
		if j, err := judge(t, model, script(lines...), checker.Question{}); err != nil || len(j.Assumptions) > 0 {
			t.Errorf("%s assumes %q (%v), want no assumption", model, j.Assumptions, err)
		}
	}
}

func TestJepsenSetModelsChooseTheFinalReadAsJepsenDoes(t *testing.T) {
	// Process 1 starts its read first and completes it last.
	overlap := func(outer, inner string) []string {
		return []string{"0 add 1", "0 add 2", "1 invoke read", "2 read nil -> " + inner, "1 ok read " + outer}
	}
	runWhole(t, []wholeCase{
		{name: "replicas never converge", models: setModels, lines: overlap("[1]", "[2]"), want: history.Fail},
		{name: "the last invocation lacks an element", models: "jepsen-set-full", lines: overlap("[1 2]", "[2]"), want: history.Fail},
		{name: "the last invocation lacks an element", models: "jepsen-set", lines: overlap("[1 2]", "[2]"), want: history.Pass},
		{name: "the last completion lacks an element", models: "jepsen-set-full", lines: overlap("[2]", "[1 2]"), want: history.Pass},
		{name: "the last completion lacks an element", models: "jepsen-set", lines: overlap("[2]", "[1 2]"), want: history.Fail},
		{name: "a late add", models: "jepsen-set", want: history.Undetermined, reason: "Jepsen counts as lost",
			lines: []string{"0 add 6", "1 read nil -> [6]", "0 add 7"}},
		{name: "a slow read does not hide a loss", models: "jepsen-set", want: history.Fail,
			lines: []string{"0 add 1", "1 invoke read", "0 add 2", "2 read nil -> [1]", "1 ok read [1]"}},
		{name: "a read before the add", models: "jepsen-set-full", want: history.Pass, assumes: "before any add",
			lines: []string{"0 add 1", "1 read nil -> [1 2]", "0 invoke add 2", "0 fail add 2", "1 read nil -> [1]"}},
	})
}

func TestExactlyOnceSetCountsTheAddsOfAnElement(t *testing.T) {
	const model = "exactly-once-set"
	twice := "1 read nil -> [6 6]"
	runWhole(t, []wholeCase{
		{name: "a stale read", models: model, lines: []string{"0 add 6", "1 read nil -> []", "1 read nil -> [6]"}, want: history.Pass},
		{name: "an earlier read", models: model, lines: []string{"0 add 6", twice, "1 read nil -> [6]"}, want: history.Fail, reason: "added once"},
		{name: "an unknown retry", models: model, lines: []string{"0 add 6", "2 invoke add 6", "2 info add 6", twice}, want: history.Pass},
		{name: "a failed retry", models: model, lines: []string{"0 add 6", "2 invoke add 6", "2 fail add 6", twice}, want: history.Fail},
		{name: "a loss and a duplicate", models: "set " + model, lines: []string{"0 add 6", "0 add 7", twice}, want: history.Fail, reason: "1 duplicated element"},
	})
}

func TestBankBalancesMayBeAList(t *testing.T) {
	bank := func(before, after string) []string {
		return []string{"0 read nil -> " + before, transferTwo, "0 read nil -> " + after}
	}
	runWhole(t, []wholeCase{
		{name: "two accounts", models: "bank", lines: bank("[5 5]", "[3 7]"), want: history.Pass},
		{name: "rows", models: "bank", lines: bank("[[1 5] [0 5]]", "[[0 3] [1 7]]"), initial: "[5,5]", want: history.Pass},
		{name: "the total changes", models: "bank", lines: bank("[5 5 5]", "[3 5 5]"), want: history.Fail, reason: "a total of 13"},
		{name: "other initial balances", models: "bank", lines: bank("[5 5]", "[3 7]"), initial: "[4,6]", want: history.Fail, reason: "initial"},
		{name: "a null balance", models: "bank", lines: bank("[5 5]", "[10 nil]"), want: history.Fail, reason: "not a valid balance"},
		{name: "a row twice", models: "bank", lines: bank("[5 5]", "[[0 5] [0 5]]"), want: history.Fail, reason: "twice"},
		{name: "not a balance", models: "bank", lines: bank("[5 :x]", "[5 5]"), refusedAt: 2},
	})
}

func TestBankWithNegativeBalancesChecksOnlyTheTotal(t *testing.T) {
	strict, _ := checker.ModelNamed("bank")
	lenient, _ := strict.WithNegativeBalances()
	initial, _ := history.Parse("[-1 11]")
	if strict.Begins(initial) == nil {
		t.Error("the default accepts a negative initial balance")
	}
	for after, want := range map[string]history.Verdict{"[-3 13]": history.Pass, "[-3 11]": history.Fail} {
		text := script("0 read nil -> [-1 11]", transferTwo, "0 read nil -> "+after)
		j, err := lenient.Judge(history.ReadAny(strings.NewReader(text)), checker.Question{Initial: &initial})
		if err != nil || j.Verdict != want {
			t.Errorf("%s: got %s (%v), want %s: %s", after, j.Verdict, err, want, j.Reason)
		}
		j, _ = judge(t, "bank", text, checker.Question{})
		expect(t, j.Result, history.Fail, "--negative-balances")
	}
	set, _ := checker.ModelNamed("set")
	if _, ok := set.WithNegativeBalances(); ok {
		t.Error("set accepts negative balances")
	}
}

func TestBankAllowsAccountsToOpenAndClose(t *testing.T) {
	closed := []string{"0 read nil -> {0 2 1 8}", transferTwo, "0 read nil -> {1 10}"}
	opened := []string{"0 read nil -> {0 10}", transferTwo, "0 read nil -> {0 8 1 2}"}
	runWhole(t, []wholeCase{
		{name: "an emptied account is deleted", models: "bank", lines: closed, initial: "10", want: history.Pass, assumes: "omits"},
		{name: "a transfer opens an account", models: "bank", lines: opened, want: history.Pass, assumes: "total is 10"},
		{name: "the new account is not in --initial", models: "bank", lines: opened, initial: "{0 10}", want: history.Pass},
		{name: "an empty account of --initial is never read", models: "bank", lines: opened, initial: "{0 10 1 0 2 0}", want: history.Pass},
		{name: "an account vanishes with its money", models: "bank", lines: []string{closed[0], transferTwo, "0 read nil -> {1 8}"}, want: history.Fail, reason: "a total of 8"},
		{name: "money appears in an account without a transfer", models: "bank", lines: []string{opened[0], transferTwo, "0 read nil -> {0 8 9 2}"}, want: history.Fail, reason: "account 9"},
		{name: "the same with --initial", models: "bank", lines: []string{transferTwo, "0 read nil -> {0 8 9 2}"}, initial: "{0 10}", want: history.Fail, reason: "account 9"},
		{name: "a null balance", models: "bank", lines: []string{"0 read nil -> {0 10 1 nil}"}, initial: "10", want: history.Fail, reason: "not a valid balance"},
	})
}

func TestNumbersAreExact(t *testing.T) {
	const huge = "17014118346046923173168730371588410572" // and one more digit: about 2^127
	reads := func(values ...string) (lines []string) {
		for _, v := range values {
			lines = append(lines, "0 read nil -> "+v)
		}
		return lines
	}
	runWhole(t, []wholeCase{
		{name: "decimals", models: "bank", lines: reads("{0 0.1M 1 0.2M}", "{0 0.30M 1 0}", `{0 "0.15" 1 0.15}`, "{0 1/10 1 1/5}"), want: history.Pass},
		{name: "money stays lost", models: "bank", lines: reads("{0 50 1 50}", "{0 46 1 50}", "{0 46 1 50}"), want: history.Fail, reason: "a total of 96 instead of 100", assumes: "first read"},
		{name: "reads omit empty accounts", models: "bank", lines: reads("{0 100}", "{0 46 1 50}", "{0 46 1 50}"), want: history.Fail, reason: "a total of 96 instead of 100"},
		{name: "the first read precedes an account", models: "bank", lines: reads("{0 50}", "{0 50 1 50}", "{0 50 1 50}"), want: history.Fail, reason: "a total of 50 instead of 100"},
		{name: "a cent is lost", models: "bank", lines: reads("{0 5M 1 5M}", "{0 4.99M 1 5M}"), want: history.Fail, reason: "a total of 9.99 instead of 10"},
		{name: "a tiny overdraft", models: "bank", lines: reads("{0 1M 1 0M}", "{0 1.000000000000000000001M 1 -1e-21M}"), want: history.Fail, reason: "below its limit"},
		{name: "a decimal amount", models: "bank", lines: []string{"0 read nil -> {0 5 1 5}", transferTwo + " -> {:from 0 :to 1 :amount 2.00M :id 7}", "0 read nil -> {0 5 1 5}"}, want: history.Undetermined, reason: "frozen"},
		{name: "128 bits", models: "bank", lines: reads("{0 "+huge+"7N 1 0}", "{0 "+huge+"0N 1 7}"), want: history.Pass},
		{name: "128 bits, off by one", models: "bank", lines: reads("{0 "+huge+"7N 1 0}", "{0 "+huge+"0N 1 6}"), want: history.Fail},
		{name: "a sum beyond 64 bits", models: "bank", lines: reads("{0 9223372036854775807 1 2}", "{0 9223372036854775806 1 3}"), want: history.Pass},
		{name: "float rounding", models: "bank", lines: reads("{0 0.5 1 0.5}", "{0 0.30000000000000004 1 0.7}"), want: history.Undetermined, reason: "rounding"},
		{name: "more than rounding", models: "bank", lines: reads("{0 0.5 1 0.5}", "{0 0.30000000000000004 1 0.6}"), want: history.Fail},
		{name: "a decimal total", models: "bank", lines: reads("{0 5.25M 1 5.25M}"), initial: "10.5", want: history.Pass},
		{name: "decimal initial balances", models: "bank", lines: reads("{0 5.25M 1 5.25M}"), initial: `{"0":5.5,"1":5}`, want: history.Fail},
		{name: "a total of 128 bits", models: "bank", lines: reads("{0 " + huge + "0N 1 7}"), initial: huge + "7", want: history.Pass},
		{name: "a JSON fraction of 19 digits", models: "bank", lines: reads("{0 1M}"), initial: "1.000000000000000001", want: history.Fail},
		{name: "a decimal start", models: "counter", lines: []string{"0 add 1", "0 read nil -> 1.5M"}, initial: "0.5", want: history.Pass},
		{name: "a huge exponent", models: "bank", lines: reads("{0 1e99999999M}"), refusedAt: 2},
		{name: "decimals", models: "counter", lines: []string{"0 add 0.1M", "0 add 0.2M", "0 read nil -> 0.3M"}, want: history.Pass},
		{name: "float rounding", models: "counter", lines: []string{"0 add 0.1", "0 add 0.2", "0 read nil -> 0.30000000000000004"}, want: history.Undetermined},
		{name: "128 bits", models: "counter", lines: []string{"0 add " + huge + "0N", "0 add 1", "0 read nil -> " + huge + "0N"}, want: history.Fail},
		{name: "saturation", models: "counter", lines: []string{"0 add 9223372036854775807", "0 add 1", "0 read nil -> 9223372036854775807"}, want: history.Fail},
		{name: "mixed forms", models: "monotonic", lines: reads("1.5M", "2", "2.0", huge+"1N"), want: history.Pass},
		{name: "128 bits", models: "monotonic", lines: reads(huge+"1N", huge+"0N"), want: history.Fail, reason: "returned " + huge + "0"},
	})
}

func TestElementsAndNamesMayBeComposite(t *testing.T) {
	runWhole(t, []wholeCase{
		{name: "pairs", models: setModels, lines: []string{"0 add [:a 1]", "0 add [:a 2]", "1 read nil -> [[:a 1] [:a 2]]"}, want: history.Pass},
		{name: "a lost map", models: setModels, lines: []string{"0 add {:a 1}", "0 add {:a 2}", "1 read nil -> [{:a 1}]"}, want: history.Fail},
		{name: "pairs", models: queueModels, lines: []string{"0 enqueue [:a 1]", "1 dequeue nil -> [:a 1]"}, want: history.Pass},
		{name: "log names", models: "log", want: history.Pass,
			lines: []string{"0 send [[:send [:t 0] 1]] -> [[:send [:t 0] [0 1]]]", "1 poll [[:poll]] -> [[:poll {[:t 0] [[0 1]]}]]"}},
		{name: "a log name as a JSON key", models: "log", want: history.Pass,
			lines: []string{`0 send [[:send [:t 0] 1]] -> [[:send [:t 0] [0 1]]]`, `1 poll [[:poll]] -> [[:poll {"[\"t\",0]" [[0 1]]}]]`}},
		{name: "a colon in a name", models: "log", want: history.Fail, reason: "no client sent",
			lines: []string{"0 send [[:send :a:b :c]]", "1 poll [[:poll]] -> [[:poll {:a [[0 :b:c]]}]]"}},
		{name: "a pair as a message of unknown outcome", models: "log", want: history.Pass, lines: []string{
			"0 send [[:send :t [7 1]]] -> [[:send :t [0 [7 1]]]]", "2 invoke send [[:send :t [7 2]]]", "2 info send [[:send :t [7 2]]]",
			"1 poll [[:poll]] -> [[:poll {:t [[0 [7 1]] [1 [7 2]]]}]]"}},
		{name: "an offset in the invocation", models: "log", lines: []string{"0 send [[:send :t [0 1]]]", pollOne}, want: history.Pass, assumes: "[offset message]"},
	})
}

func TestPollsMayNotFormACycle(t *testing.T) {
	// Transaction i sends to log i and polls log i+1. If closed, the last one polls log 0.
	ring := func(n int, closed bool, outcome string) (lines []string) {
		for i := range n {
			lines = append(lines, fmt.Sprintf("%d invoke txn [[:send %d 1] [:poll]]", i, i))
		}
		for i := range n {
			polled := fmt.Sprintf("{%d [[0 1]]}", (i+1)%n)
			if i == n-1 && !closed {
				polled = "{}"
			}
			lines = append(lines, fmt.Sprintf("%d %s txn [[:send %d [0 1]] [:poll %s]]", i, outcome, i, polled))
			outcome = "ok"
		}
		return append(lines, "1 poll [[:poll]] -> [[:poll {0 [[0 1]]}]]")
	}
	runWhole(t, []wholeCase{
		{name: "two", models: "log", lines: ring(2, true, "ok"), want: history.Fail, reason: "G1c"},
		{name: "three, one of unknown outcome", models: "log", lines: ring(3, true, "info"), want: history.Fail, reason: "G1c"},
		{name: "500", models: "log", lines: ring(500, true, "ok"), want: history.Fail, reason: "leads through 494 polls"},
		{name: "a chain", models: "log", lines: ring(500, false, "ok"), want: history.Pass},
		{name: "through real time", models: "log", want: history.Fail, reason: "invoked after", lines: []string{
			"2 invoke txn [[:send :t 1] [:poll]]", pollOne, "1 send [[:send :u 1]]", "2 ok txn [[:send :t [0 1]] [:poll {:u [[0 1]]}]]"}},
	})
}

func TestASubscribersRewindIsReportedOnRequest(t *testing.T) {
	q := checker.Question{Txn: txn.Options{Anomalies: []string{checker.PollBack}}}
	j, err := judge(t, "log", script(sendOne, "1 subscribe [:t]", pollOne, pollOne), q)
	if err != nil {
		t.Fatal(err)
	}
	expect(t, j.Result, history.Fail, "after offset 0")
}
