package workload

import (
	"bytes"
	"context"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/spelling"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/wire"
)

const starShop = `init = 0

def generate(rand):
    f = rand.choice(["restock", "sell", "sell", "level"])
    return {"f": f, "item": rand.key()} if f == "level" else {"f": f, "item": rand.key(), "count": rand.randint(1, 2)}

def key(op):
    return op["item"]

def final(item):
    return {"f": "level", "item": item}

def step(stock, op, result):
    if op["f"] == "restock":
        return stock + op["count"]
    if op["f"] == "level":
        if result not in (UNKNOWN, stock):
            fail("the stock is", stock)
        return stock
    enough = stock >= op["count"]
    if result not in (UNKNOWN, enough):
        fail("the stock is", stock)
    return stock - op["count"] if enough else stock
`

// A shopNode serves starShop from a stock that all nodes share. It loses one reply in 30.
type shopNode struct {
	workload Workload
	stock    map[int]int
	// tamper may replace the result of a call.
	tamper func(f string, result any, stock map[int]int) any
	calls  int
}

func (n *shopNode) Start(nodes.Env)        {}
func (n *shopNode) Wake(nodes.Env, string) {}

func (n *shopNode) Receive(env nodes.Env, m nodes.Message) {
	f, raw := n.workload.Request(m.Body)
	var args struct{ Item, Count int }
	if err := json.Unmarshal(raw, &args); err != nil {
		panic(err)
	}
	var result any
	switch enough := n.stock[args.Item] >= args.Count; {
	case f == "level":
		result = n.stock[args.Item]
	case f == "restock":
		n.stock[args.Item] += args.Count
	case enough:
		n.stock[args.Item] -= args.Count
		result = true
	default:
		result = false
	}
	if n.tamper != nil {
		result = n.tamper(f, result, n.stock)
	}
	reply, err := n.workload.Reply(m.Body, json.RawMessage(encode(result)))
	if err != nil {
		panic(err)
	}
	if e, ok := result.(wire.Error); ok {
		reply = e
	} else if n.calls++; n.calls%30 == 0 {
		reply = wire.Error{Code: wire.Crash, Text: "connection reset"}
	}
	env.Send(m.From, reply)
}

func runShop(t *testing.T, source string, tamper func(string, any, map[int]int) any, defined ...string) *labs.Run {
	t.Helper()
	w, err := Starlark("shop.star", source)
	if err != nil {
		t.Fatal(err)
	}
	if defined == nil {
		defined = []string{"level", "restock", "sell"}
	}
	c := Config{Nodes: []nodes.ID{"n1", "n2"}, Defined: defined, Timeout: time.Second, RecoverWithin: 5 * time.Second}
	c.Simulated = true
	if err := w.Validate(c); err != nil {
		t.Fatal(err)
	}
	stock := map[int]int{}
	lab := labs.Lab{
		Name: "shop",
		System: nodes.System{Name: "shop", Bodies: w.Bodies, New: func(string) nodes.Node {
			return &shopNode{workload: w, stock: stock, tamper: tamper}
		}},
		Topology: func(int) (nodes.Topology, error) {
			return nodes.Topology{Members: []nodes.Member{{ID: "n1", Region: "r", Zone: "1"},
				{ID: "n2", Region: "r", Zone: "2"}}}, nil
		},
		Ground:   func(topology nodes.Topology) nemesis.Ground { return nemesis.Ground{Topology: topology} },
		Workload: func(_ nodes.Topology, r *rand.Rand) labs.Workload { return w.New(c, r) },
		Defaults: labs.Defaults{Clients: 6, Rate: 100, WarmUp: time.Second, Calm: 15 * time.Second},
	}
	w.Complete(&lab, c)
	run, err := labs.Do(context.Background(), lab, labs.Options{
		Time: 25 * time.Second, On: "sim", Nemesis: []string{"none"},
		Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) },
	})
	if err != nil {
		t.Fatal(err)
	}
	return run
}

// checkSaved judges the saved form of a history, as lab check --model does.
func checkSaved(t *testing.T, run *labs.Run) checker.Judgement {
	t.Helper()
	var file bytes.Buffer
	if err := history.WriteOps(&file, run.History.Ops,
		wire.Must(modelCall{}, modelResult{}, wire.Error{})); err != nil {
		t.Fatal(err)
	}
	program, err := checker.LoadStarlark("shop.star", []byte(starShop))
	if err != nil {
		t.Fatal(err)
	}
	j, err := program.Model().Judge(history.ReadFiles([]history.File{{Text: &file}}, history.Checked),
		checker.Question{})
	if err != nil {
		t.Fatal(err)
	}
	return j
}

func TestStarlarkPassesACorrectStock(t *testing.T) {
	run := runShop(t, starShop, nil)
	expectPass(t, run)
	if j := checkSaved(t, run); j.Verdict != history.Pass {
		t.Errorf("the saved history: %v: %s", j.Verdict, j.Reason)
	}
	unread := map[string]bool{}
	for _, op := range run.History.Ops {
		var args struct{ Item json.Number }
		if err := json.Unmarshal(op.In.(modelCall).Args, &args); err != nil {
			t.Fatal(err)
		}
		for _, node := range []string{"n1", "n2"} {
			if op.Phase != history.Final {
				unread[node+" "+args.Item.String()] = true
			} else if op.Outcome == history.OK && op.Node == node {
				delete(unread, node+" "+args.Item.String())
			}
		}
	}
	if len(unread) > 0 {
		t.Errorf("no final reads of %v", unread)
	}
}

func TestStarlarkCatchesAnOversoldStock(t *testing.T) {
	refusals := 0
	run := runShop(t, starShop, func(_ string, result any, _ map[int]int) any {
		if result == false {
			refusals++
			return refusals%50 == 0
		}
		return result
	})
	expect(t, run, "C1", history.Fail, "= True")
	expect(t, run, "C1", history.Fail, "cannot happen: the stock is")
	j := checkSaved(t, run)
	j.Reason = spelling.NumberClients(j.Reason) // the check of a file keeps the ids of its clients
	if !slices.ContainsFunc(run.Judged,
		func(g labs.Judged) bool { return strings.HasPrefix(g.Reason, j.Reason) && slices.Equal(g.Ops, j.Ops) }) {
		t.Errorf("the saved history has another verdict: %v: %s", j.Verdict, j.Reason)
	}
}

func TestStarlarkFinalReadsFindALossInARetiredKey(t *testing.T) {
	run := runShop(t, starShop, func(_ string, result any, stock map[int]int) any {
		if len(stock) > 20 {
			stock[1] = -1
		}
		return result
	})
	expect(t, run, "C1", history.Fail, "key 1: level(item=1) = -1")
}

func TestStarlarkGeneratesOnlyDefinedFunctions(t *testing.T) {
	run := runShop(t, starShop, nil, "restock", "sell")
	expectPass(t, run)
	if slices.ContainsFunc(run.History.Ops, func(op history.Op) bool { return op.In.(modelCall).F == "level" }) {
		t.Error("level was called")
	}
	w, _ := Starlark("shop.star", starShop)
	if err := w.Validate(Config{Defined: []string{"level"}}); err == nil ||
		!strings.Contains(err.Error(), "sell(node, item, count)") {
		t.Errorf("a client that only reads: %v", err)
	}
}

func TestAStarlarkBugIsNotBlamedOnTheSystem(t *testing.T) {
	if _, err := Starlark("shop.star",
		strings.Replace(starShop, `stock + op["count"]`, `stock + op["n"]`, 1)); err == nil ||
		!strings.HasPrefix(err.Error(), `shop.star:15: key "n" not in dict`) {
		t.Errorf("a bug that every run would meet: %v", err)
	}
	inStep := strings.Replace(starShop, "    enough =", "    if result == True: result[0]\n    enough =", 1)
	expect(t, runShop(t, inStep, nil), "C1", history.Undetermined,
		"the model has a bug, so the system was not judged: shop.star:20")
	inGenerate := strings.Replace(starShop, "    f = ", "    if rand.unique() > 2100: 1 // 0\n    f = ", 1)
	run := runShop(t, inGenerate, nil)
	if expect(t, run, "C1", history.Undetermined, "shop.star:4"); run.Verdict != history.Undetermined {
		t.Errorf("verdict %v: %s", run.Verdict, run.Reason)
	}
}

func TestStarlarkAbortedWritesDoNotFailRecovery(t *testing.T) {
	for code, want := range map[wire.Code]history.Verdict{wire.Abort: history.Undetermined, wire.Crash: history.Fail} {
		calls := 0
		run := runShop(t, starShop, func(_ string, result any, _ map[int]int) any {
			if calls++; calls > 100 {
				return wire.Error{Code: code, Text: "sold out"}
			}
			return result
		}, "sell")
		expect(t, run, "R1", want, "no write succeeded")
	}
}
