package checker

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
)

const stockModel = `init = 1

def generate(rand):
    return {"f": "change", "by": rand.choice([1, -1, -1])}

def step(stock, op, result):
    after = stock + op["by"]
    if after < 0 or result not in (UNKNOWN, after):
        fail("the stock is %d" % stock)
    return after
`

func judgeStarlark(t *testing.T, source, text string, q Question) (Judgement, error) {
	t.Helper()
	s, err := LoadStarlark("m.star", []byte(source))
	if err != nil {
		return Judgement{}, err
	}
	files := []history.File{{Name: "history", Text: strings.NewReader(text)}}
	return s.Model().Judge(history.ReadFiles(files, history.Checked), q)
}

// sequentialEvents returns Jepsen's events of operations that follow each other. Each is "f|value|type|result".
func sequentialEvents(ops ...string) string {
	var b strings.Builder
	for i, op := range ops {
		p := strings.Split(op, "|")
		fmt.Fprintf(&b, "{\"type\":\"invoke\",\"process\":%d,\"f\":%q,\"value\":%s}\n", i, p[0], p[1])
		fmt.Fprintf(&b, "{\"type\":%q,\"process\":%d,\"f\":%q,\"value\":%s}\n", p[2], i, p[0], p[3])
	}
	return b.String()
}

func TestAStarlarkModelCatchesAnOversoldStockInEveryFormat(t *testing.T) {
	// One item is in stock. The second operation restocks in the correct history, and sells again in the wrong one.
	for name, format := range map[string]string{
		"named arguments": sequentialEvents(`change|{"by":-1}|ok|0`, `change|{"by":BY}|ok|LEFT`),
		"bare values":     sequentialEvents(`change|-1|ok|0`, `change|BY|ok|LEFT`),
		"EDN": `{:type :invoke :process 0 :f :change :value {:by -1}} {:type :ok :process 0 :f :change :value 0}
			{:type :invoke :process 1 :f :change :value {:by BY}} {:type :ok :process 1 :f :change :value LEFT}`,
		"text": "0\t:invoke\t:change\t-1\n0\t:ok\t:change\t0\n1\t:invoke\t:change\tBY\n1\t:ok\t:change\tLEFT\n",
		"Porcupine": `[{"ClientId":0,"Input":{"Op":"Change","By":-1},"Call":1,"Output":{"Value":0},"Return":2},
			{"ClientId":1,"Input":{"Op":"Change","By":BY},"Call":3,"Output":LEFT,"Return":4}]`,
		"operations": `{"format":1,"index":0,"client":"a","in":{"f":"change","by":-1},"out":0,"call":1,"return":2,"outcome":"ok"}
			{"index":1,"client":"b","in":{"f":"change","by":BY},"out":{"value":LEFT},"call":3,"return":4,"outcome":"ok"}`,
	} {
		t.Run(name, func(t *testing.T) {
			j, err := judgeStarlark(t, stockModel, strings.NewReplacer("BY", "1", "LEFT", "1").Replace(format),
				Question{})
			if err != nil || j.Verdict != history.Pass ||
				strings.Contains(fmt.Sprint(j.Assumptions), "does not affect") {
				t.Errorf("correct history: %v: %s; assumptions %q; error %v", j.Verdict, j.Reason, j.Assumptions, err)
			}
			j, err = judgeStarlark(t, stockModel, strings.NewReplacer("BY", "-1", "LEFT", "0").Replace(format),
				Question{})
			want := "cannot happen: the stock is 0 after change(by=-1) = 0"
			if err != nil || j.Verdict != history.Fail || !strings.Contains(j.Reason, want) || len(j.Ops) != 2 {
				t.Errorf("oversold: %v: %s; operations %v; error %v", j.Verdict, j.Reason, j.Ops, err)
			}
		})
	}
}

const (
	bagModel = `init = set()
def step(bag, op, result):
    if op["f"] == "put":
        bag.add(op["value"])
        return bag
    if result == UNKNOWN:
        return either(bag, *[bag - set([x]) for x in bag])
    if result not in bag:
        fail()
    return bag - set([result])
`
	registerModel = `init = None
def step(value, op, result):
    if op["f"] == "write":
        return op["value"]
    if result not in (UNKNOWN, value):
        fail("it holds", value)
    return value
`
	idModel = `init = set()
def step(issued, op, id):
    if id in issued: fail(id, "was issued")
    return issued if id == UNKNOWN else issued | set([id])
`
	keyedModel = `def generate(rand): return {"f": "add", "key": rand.key(), "a": 1, "b": 2}
def key(op): return op["key"]
def init(key): return {"sum": 10 * key}
def step(state, op, result):
    state["sum"] += op["a"] - op["b"]
    if result not in (UNKNOWN, state["sum"]): fail("the sum is", state["sum"])
    return state
`
)

func TestStarlarkVerdicts(t *testing.T) {
	pass, fail := history.Pass, history.Fail
	keyedEDN := `{:type :invoke :process 0 :f :write :key 1 :value 5} {:type :ok :process 0 :f :write :key 1 :value 5}
		{:type :invoke :process 0 :f :read :key K} {:type :ok :process 0 :f :read :key K :value nil}`
	for _, c := range []struct {
		name, model, history string
		want                 history.Verdict
		reason               string
	}{
		{"an unknown operation may take effect", stockModel, sequentialEvents("change|1|info|1", "change|-1|ok|1"),
			pass, ""},
		{"or not", stockModel, sequentialEvents("change|1|info|1", "change|-1|ok|0"), pass, ""},
		{"but only once", stockModel, sequentialEvents("change|1|info|1", "change|-1|ok|2"), fail, "outcome unknown"},
		{"a failed operation has no effect", stockModel, sequentialEvents("change|1|fail|1", "change|-1|ok|1"), fail,
			"is 1"},
		{"no results are no evidence", stockModel, sequentialEvents("change|1|info|1"), history.Undetermined,
			"no operation"},
		{"either keeps each state", bagModel,
			sequentialEvents("put|1|ok|1", "put|2|ok|2", "take|null|info|null", "take|null|ok|1"), pass, ""},
		{"fail without a message", bagModel,
			sequentialEvents("put|1|ok|1", "take|null|ok|1",
				"take|null|ok|1"), fail, "m.star:9 rejects it in the state set("},
		{"a state may only remember results", idModel,
			sequentialEvents("new|null|info|null", "new|null|ok|1", "new|null|ok|1"), fail, "new has no effect if"},
		{"None is a state", registerModel, sequentialEvents("read|null|ok|null", "write|1|ok|1", "read|null|ok|1"),
			pass, ""},
		{"large integers are exact", registerModel,
			sequentialEvents("write|18446744073709551616|ok|0", "read|null|ok|18446744073709551617"), fail, "it holds"},
		{"keys of the history are separate", registerModel, strings.ReplaceAll(keyedEDN, "K", "2"), pass, ""},
		{"and each is checked", registerModel, strings.ReplaceAll(keyedEDN, "K", "1"), fail,
			"key 1: read(key=1) = None"},
		{"each key has its own init", keyedModel,
			sequentialEvents("add|[1,[3,1]]|ok|[1,12]", `add|{"key":2,"a":0,"b":1}|ok|19`,
				"add|[1,1,0]|ok|13"), pass, ""},
		{"a violation names its key", keyedModel,
			sequentialEvents("add|[1,[3,1]]|ok|12", "add|[2,[3,1]]|ok|12"), fail, "key 2: add(a=3, b=1, key=2) = 12"},
	} {
		j, err := judgeStarlark(t, c.model, c.history, Question{})
		if err != nil || j.Verdict != c.want || !strings.Contains(j.Reason, c.reason) {
			t.Errorf("%s: %v: %s; error %v; want %v with %q", c.name, j.Verdict, j.Reason, err, c.want, c.reason)
		}
	}
}

func TestABugInAStarlarkModelIsNoVerdict(t *testing.T) {
	text := sequentialEvents("change|1|info|1", "change|1|ok|2", "change|-1|ok|2")
	for _, c := range [][3]string{
		{`op["by"]`, `op["bye"]`, `m.star:7: key "bye" not in dict, in step(1, {"by": 1, "f": "change"}, `},
		{"after < 0 or", "result < 0 or", "m.star:8: UNKNOWN < int not implemented"},
		{"not in (UNKNOWN, after)", "!= after", "m.star:6: step applies change(by=1) = 2 to the state 1, but not if"},
		{"    return after\n", "", "step ended without returning a value"},
		{"return after", "return step", "returned an invalid state: it contains a value of type function"},
		{"return after", "x = []\n    x.append(x)\n    return x", "it contains itself"},
		{"return after", "while True: pass", "the code ran for more than the limit of 10000000 steps"},
		{"return after", "set([1]).difference()", "difference: got 0 arguments, want 1"},
		{"return after", "return step(stock, op, result)", "m.star:"},
		{"return after", "seen.append(1)\nseen = []", "m.star:10: append: cannot append to frozen list (global"},
		{"return after", "return afterr", "m.star:10: undefined: afterr"},
		{"return after", "return after is None", "Starlark has no import"},
		{"fail(", "print(", "m.star:6: the model never calls fail"},
		{"init = 1", "init = 1 // 0", "m.star:1: floored division by zero"},
		{"init = 1", "", "m.star:1: the file does not define init"},
		{"init = 1", "init = 1 # \xe9", "m.star:1: the line is not valid UTF-8"},
		{"init = 1", "load('x.star', 'init')", "m.star:1: load not implemented"},
		{"init = 1", "def init(key): return 1", "m.star:1: init(key) needs the function key(op)"},
		{"stock, op, result", "stock, op, result, more",
			"m.star:6: the function must have the form step(state, op, result)"},
	} {
		j, err := judgeStarlark(t, strings.Replace(stockModel, c[0], c[1], 1), text, Question{})
		if !errors.Is(err, ErrModelBug) || !strings.Contains(err.Error(), c[2]) || j.Verdict != history.NotJudged {
			t.Errorf("with %q: verdict %v, error %v; want %q", c[1], j.Verdict, err, c[2])
		}
	}
}

func TestAStepWithoutAStateBlamesTheModel(t *testing.T) {
	const register = `init = None
def step(value, op, result):
    def verify():
        if result == value:
            return
        fail("the value is", value)
    if op["f"] == "write":
        return op["value"]
    if op["f"] == "delete":
        return
    if op["f"] == "add":
        return value + op["value"]
    if verify() == None:
        return value
`
	const write, remove, read = "write|1|ok|1", "delete|null|ok|null", "read|null|ok|1"
	const readNull = "read|null|ok|null"
	forgetful := strings.TrimSuffix(register, " value\n") + "\n"
	deleting := func(code string) string {
		return strings.Replace(register, "\"delete\":\n        return", "\"delete\":\n        "+code, 1) + "def forget(): pass\n"
	}
	explicit := deleting("return None")
	for name, c := range map[string]struct {
		model   string
		ops     []string
		verdict history.Verdict
		bug     string
	}{
		"rejection follows": {forgetful, []string{write, read, read}, history.NotJudged, "m.star:14: return has no value"},
		"pass follows":      {register, []string{write, remove, readNull}, history.NotJudged, "m.star:10: return has no value"},
		"the state is None": {register, []string{remove, read}, history.NotJudged, "m.star:10: return has no value"},
		"helper":            {deleting("return forget()"), []string{remove}, history.NotJudged, "m.star:15: forget ended without"},
		"variable":          {deleting("s = forget(); return s"), []string{remove}, history.NotJudged, "forget ended without"},
		"either":            {deleting("return either(1, forget())"), []string{remove}, history.NotJudged, "forget ended without"},
		"method":            {deleting("return [].append(1)"), []string{remove}, history.NotJudged, "m.star:10: append changes"},
		"method in either":  {deleting("return either([].append(1), 1)"), []string{remove}, history.NotJudged, "m.star:10: append changes"},
		"helper in a tuple": {deleting("return (forget(), 1)"), []string{remove}, history.NotJudged, "m.star:15: forget ended without"},
		"method in a dict":  {deleting("return [{1: [].clear()}]"), []string{remove}, history.NotJudged, "m.star:10: clear changes"},
		"named argument":    {deleting("return dict(a = [].clear())"), []string{remove}, history.NotJudged, "m.star:10: clear changes"},
		"None in a tuple":   {deleting("[[].append(x) for x in [forget()]]; return (None, 1)"), []string{write, read, remove}, history.Pass, ""},
		"init":              {strings.Replace(explicit, "init = None", "def init(): pass", 1), []string{read}, history.NotJudged, "init ended"},
		"None stays None":   {explicit, []string{readNull, write, remove, readNull}, history.Pass, ""},
		"not executed":      {register, []string{write, read, "read|null|ok|2"}, history.Fail, ""},
		"explicit None":     {explicit, []string{write, remove, read}, history.Fail, ""},
	} {
		j, err := judgeStarlark(t, c.model, sequentialEvents(c.ops...), Question{})
		blamed := errors.Is(err, ErrModelBug) && strings.Contains(err.Error(), c.bug)
		if j.Verdict != c.verdict || blamed != (c.bug != "") {
			t.Errorf("%s: verdict %v, error %v", name, j.Verdict, err)
		}
	}
}

func TestAStarlarkModelMayBeSavedOnWindows(t *testing.T) {
	crlf := strings.ReplaceAll(stockModel, "\n", "\r\n")
	utf16 := "\xff\xfe" + strings.Join(strings.Split(crlf, ""), "\x00") + "\x00"
	for _, source := range []string{crlf, "\ufeff" + crlf, utf16, strings.ReplaceAll(stockModel, "    ", "\t")} {
		if j, err := judgeStarlark(t, source, sequentialEvents("change|-1|ok|0"),
			Question{}); j.Verdict != history.Pass {
			t.Errorf("%.20q: %v, %v", source, j.Verdict, err)
		}
	}
}

func TestASlowStarlarkModelGivesUnknownAndNotFail(t *testing.T) {
	slow := strings.Replace(stockModel, "    return after", "    for i in range(10000): pass\n    return after", 1)
	text := sequentialEvents("change|1|ok|2", "change|1|ok|3", "change|1|ok|4")
	j, err := judgeStarlark(t, slow, text, Question{Steps: 1000})
	if err != nil || j.Verdict != history.Undetermined || !strings.Contains(j.Reason, "steps of Starlark") {
		t.Errorf("%v: %s; error %v", j.Verdict, j.Reason, err)
	}
}

func TestAStarlarkGeneratorDependsOnlyOnItsSeed(t *testing.T) {
	s, err := LoadStarlark("m.star", []byte(`init = 0
def generate(rand): return {"f": "put", "key": rand.key(), "id": rand.unique(), "n": rand.randint(2, 3), "x": rand.random()}
def key(op): return op["key"]
def final(key): return [{"f": "get", "key": key}]
def step(state, op, result): return op["id"] if op["f"] == "put" else state if result in (UNKNOWN, state) else fail()
`))
	if err != nil {
		t.Fatal(err)
	}
	params, writing, err := s.Functions()
	if got := fmt.Sprint(params, writing, err); got != "map[get:[key] put:[key id n x]] [put] <nil>" {
		t.Errorf("functions: %s", got)
	}
	generate := func(seed uint64) (ops []string) {
		next, final := s.Generator(rand.New(rand.NewPCG(seed, 0)))
		uses := map[string]int{}
		for range 1000 {
			op, err := next()
			key := op.Value.Get("key").String()
			if uses[key]++; err != nil || uses[key] > 100 {
				t.Fatalf("key %s has %d uses; error %v", key, uses[key], err)
			}
			ops = append(ops, op.Value.String())
		}
		if reads, err := final(); err != nil || len(reads) != len(uses) {
			t.Fatalf("%d final reads of %d keys; error %v", len(reads), len(uses), err)
		}
		return ops
	}
	if !slices.Equal(generate(1), generate(1)) || slices.Equal(generate(1), generate(2)) {
		t.Error("the operations are not a function of the seed")
	}
}

// stockHistory simulates five clients of a correct stock. One in lossEvery replies is lost, and half of those
// operations take effect. The operation with the index wrongAt returns an impossible stock.
func stockHistory(seed uint64, n, lossEvery, wrongAt int) (ops []history.Op) {
	r := rand.New(rand.NewPCG(seed, 0))
	stock, free := int64(1), [5]time.Duration{}
	for i := range n {
		by, at, client := []int64{1, -1, -1}[r.IntN(3)], time.Duration(100*(i+5)), i%len(free)
		op := history.Op{Index: i, Client: fmt.Sprint(i), Outcome: history.OK, Return: at + time.Duration(r.IntN(300))}
		op.Call, free[client] = max(free[client]+1, at-time.Duration(r.IntN(300))), op.Return
		if r.IntN(lossEvery) == 0 && i != wrongAt {
			op.Outcome = history.Unknown
		} else if stock+by < 0 && i != wrongAt {
			op.Outcome = history.Failed
		}
		if stock+by >= 0 && (op.Outcome == history.OK || r.IntN(2) == 0) {
			stock += by
		}
		result := stock
		if i == wrongAt {
			result = -1
		}
		op.In = history.Jepsen{F: "change", Value: history.Integer(by), Event: i}
		op.Out = history.Jepsen{F: "change", Value: history.Integer(result), Event: i}
		ops = append(ops, op)
	}
	return ops
}

func TestAStarlarkModelDecidesLongHistoriesWithLostReplies(t *testing.T) {
	s, err := LoadStarlark("m.star", []byte(stockModel))
	if err != nil {
		t.Fatal(err)
	}
	for _, lossEvery := range []int{300, 10} {
		for wrongAt, want := range map[int]history.Verdict{-1: history.Pass, 2900: history.Fail} {
			ops := stockHistory(uint64(lossEvery), 3000, lossEvery, wrongAt)
			j, err := s.Model().Judge(func(yield func(history.Op, error) bool) {
				for i := 0; i < len(ops) && yield(ops[i], nil); i++ {
				}
			}, Question{})
			if err != nil || j.Verdict != want || want == history.Fail && !slices.Contains(j.Ops, wrongAt) {
				t.Errorf("one loss in %d: %v: %s; operations %v; error %v; want %v", lossEvery, j.Verdict, j.Reason,
					j.Ops, err, want)
			}
		}
	}
}
