package workload

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
)

func named(t *testing.T, name string) Workload {
	t.Helper()
	w, ok := Named(name)
	if !ok {
		t.Fatalf("no workload %q", name)
	}
	return w
}

func TestNamedAcceptsAliases(t *testing.T) {
	for alias, want := range map[string]string{
		"register": "lin-kv", "LIN_KV": "lin-kv", " list append": "txn-list-append", "rw-register": "txn-rw-register",
	} {
		if got := named(t, alias).Name; got != want {
			t.Errorf("%q names %s, want %s", alias, got, want)
		}
	}
	if _, ok := Named("stack"); ok {
		t.Error("stack is a workload")
	}
}

var (
	sampleAppend = Txn{[]step{{action: stepRead, key: 1}, {action: stepAppend, key: 2, value: new(int64(3))}}}
	sampleWrite  = Txn{[]step{{action: stepRead, key: 1}, {action: stepWrite, key: 2, value: new(int64(3))}}}
)

func TestArgumentsAreInTheOrderOfTheParameters(t *testing.T) {
	if f, args := named(t, "lin-kv").Request(cas{1, 2, 3}); f != "cas" || string(args) != `{"key":1,"old":2,"new":3}` {
		t.Errorf("%s %s", f, args)
	}
	if _, args := named(t, "append").Request(sampleAppend); string(args) != `{"steps":[["r",1,null],["append",2,3]]}` {
		t.Errorf("%s", args)
	}
}

// replyCases has values that a client may return. want is the reply, or a part of the error after "error: ".
var replyCases = []struct {
	workload string
	request  any
	values   []string
	want     string
}{
	{"lin-kv", read{Key: 1}, []string{`5`, `"5"`, `5.0`, `"5.00"`, `" 5\n"`, `5e0`, `[5]`, `[["5"]]`}, `found{"value":5}`},
	{"lin-kv", read{Key: 1}, []string{``, `null`, `""`, `[]`, `[null]`, `0`}, `found{"value":null}`},
	{"lin-kv", read{Key: 1}, []string{`"b'5'"`, `5.5`, `true`, `[1,2]`, `{"v":5}`, `1e999`, `"NaN"`},
		"error: must return the integer"},
	{"lin-kv", write{1, 2}, []string{`null`, `"OK"`, `{"revision":7}`}, `acknowledged{}`},
	{"lin-kv", write{1, 2}, []string{`false`}, "error: counts as acknowledged"},
	{"lin-kv", cas{1, 2, 3}, []string{`true`, `1`, `"1"`, `"True"`}, `acknowledged{}`},
	{"lin-kv", cas{1, 2, 3}, []string{`false`, `0`, `[false]`}, `refused{"ok":false}`},
	{"lin-kv", cas{1, 2, 3}, []string{`null`, `2`, `"OK"`}, "error: cas returned"},
	{"set", read{}, []string{`[2,1]`, `["1","2"]`, `[[1],[2.0]]`, `"1,2"`, `"{2,1}"`, `" 1 2"`},
		`elements{"value":[1,2]}`},
	{"set", read{}, []string{`[2,1,"2"]`}, `elements{"value":[1,2,2]}`},
	{"set", read{}, []string{`null`, `[]`, `""`}, `elements{"value":[]}`},
	{"set", read{}, []string{`2`, `{"1":true}`}, "error: must be a list"},
	{"set", read{}, []string{`[1,"x"]`}, `error: "x" is not an integer`},
	{"log", read{}, []string{`[2,"1",2]`}, `elements{"value":[2,1,2]}`},
	{"counter", read{}, []string{`"0"`}, `found{"value":0}`},
	{"counter", read{}, []string{`"many"`}, "error: must return an integer"},
	{"bank", read{Accounts: 2}, []string{`{"1":7,"0":"3.00"}`, `[[1,7],[0,3]]`, `[3,7]`, `[[3],[7]]`},
		`balances{"value":{"0":3,"1":7}}`},
	{"bank", read{Accounts: 2}, []string{`{"0":3}`, `[3,null]`}, `balances{"value":{"0":3}}`},
	{"bank", read{Accounts: 2}, []string{`{"1":3,"2":7}`}, "error: the accounts are 0 to 1"},
	{"bank", read{Accounts: 2}, []string{`[1,2,3]`}, "error: or all 2 balances"},
	{"bank", transfer{}, []string{`null`, `true`}, `acknowledged{}`},
	{"bank", transfer{}, []string{`false`, `0`}, `refused{"ok":false}`},
	{"append", sampleAppend, []string{`[["r",1,[4,5]],["append",2,3]]`, `[["r","1","4,5"],["append",2,"3"]]`,
		`[["r",1,[[4,5]]],["append",2,3]]`, `[["r",1,[[4],[5]]],["append",2,3]]`},
		`committed{"txn":[["r",1,[4,5]],["append",2,3]]}`},
	{"append", sampleAppend, []string{`null`}, "error: must return the list of steps"},
	{"append", sampleAppend, []string{`[["r",1,null]]`}, "error: one step for each step"},
	{"append", sampleAppend, []string{`[["r",1,null],["append",2,4]]`, `[["r",1,null],[[],2,3]]`},
		"error: step 2 must be"},
	{"wr", sampleWrite, []string{`[["r",1,"4"],["w",2,3]]`}, `committed{"txn":[["r",1,4],["w",2,3]]}`},
	{"wr", sampleWrite, []string{`[["r",1,[4,5]],["w",2,3]]`}, "error: step 1 read must be an integer"},
	{"queue", dequeue{}, []string{`["queue","5"]`}, "error: one integer"},
	{"lock", acquire{}, []string{`null`, `false`}, `refused{"ok":false}`},
	{"lock", acquire{}, []string{`0`, `"0000000000"`}, `granted{"value":0}`},
	{"lock", acquire{}, []string{`true`}, "error: {tokens: false}"},
	{"lock", acquire{Tokenless: true}, []string{`true`, `1`}, `acknowledged{}`},
	{"lock", acquire{Tokenless: true}, []string{`false`, `0`, `null`}, `refused{"ok":false}`},
	{"lock", acquire{Tokenless: true}, []string{`7`}, "error: true if the owner got the lock"},
	{"lock", extend{}, []string{`null`}, "error: true if the system extended the lock"},
	{"ids", generate{}, []string{`9007199254740993`, `"9007199254740993"`}, `generated{"id":"9007199254740993"}`},
	{"ids", generate{}, []string{`null`, `true`}, "error: must return an id"},
}

func TestRepliesAcceptTheFormsOfRealDrivers(t *testing.T) {
	for _, tc := range replyCases {
		for _, value := range tc.values {
			reply, err := named(t, tc.workload).Reply(tc.request, json.RawMessage(value))
			got := strings.TrimPrefix(fmt.Sprintf("%T", reply), "workload.") + encode(reply)
			if text, wantsError := strings.CutPrefix(tc.want, "error: "); wantsError {
				if err == nil || !strings.Contains(err.Error(), text) || !strings.Contains(err.Error(), value) {
					t.Errorf("%s %s: got %s, %v; want an error with %q", tc.workload, value, got, err, text)
				}
			} else if err != nil || got != tc.want {
				t.Errorf("%s %s: got %s, %v; want %s", tc.workload, value, got, err, tc.want)
			}
		}
	}
}

func TestRandomReturnValueGivesReplyOrError(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	var random func(depth int) any
	random = func(depth int) any {
		if depth == 0 || r.IntN(3) == 0 {
			return []any{nil, true, 0, 1, 2, 3, -1, 0.5, 1e300, "", "r", "append", "1,2", map[string]any{"0": nil}}[r.IntN(14)]
		}
		list := make([]any, r.IntN(4))
		for i := range list {
			list[i] = random(depth - 1)
		}
		return list
	}
	for _, tc := range replyCases {
		w := named(t, tc.workload)
		for range 200 {
			value := encode(random(3))
			if reply, err := w.Reply(tc.request, json.RawMessage(value)); (reply == nil) == (err == nil) {
				t.Fatalf("%s %s: got %v, %v", tc.workload, value, reply, err)
			}
		}
	}
}

func TestValidateNamesTheCause(t *testing.T) {
	options := func(name, value string) Config {
		return Config{Options: map[string]json.RawMessage{name: json.RawMessage(value)}}
	}
	for _, tc := range []struct {
		workload string
		config   Config
		want     string // "" if it is valid
	}{
		{"lin-kv", Config{Defined: []string{"read", "write", "setup"}}, ""},
		{"lin-kv", Config{Defined: []string{"read", "cas"}}, "write(node, key, value)"},
		{"set", Config{Defined: []string{}}, "read(node)"},
		{"lin-kv", options("keys", `"3"`), ""},
		{"lin-kv", options("keys", `0`), "from 1 to 1000"},
		{"lin-kv", options("key", `1`), "its options: keys, settle"},
		{"set", options("settle", `"1m"`), ""},
		{"set", options("settle", `"1.5s"`), "whole seconds"},
		{"bank", options("overdraft", `true`), ""},
		{"bank", options("overdraft", `"maybe"`), "true or false"},
		{"append", Config{Consistency: "Snapshot Isolation"}, ""},
		{"set", Config{Consistency: "serializable"}, "has eventual, strong"},
		{"bank", Config{Consistency: "serializable"}, "no consistency models"},
	} {
		err := named(t, tc.workload).Validate(tc.config)
		if (err == nil) != (tc.want == "") || err != nil && !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s %+v: got %v, want %q", tc.workload, tc.config, err, tc.want)
		}
	}
}

func TestTheManualDescribesEveryWorkload(t *testing.T) {
	manual, err := os.ReadFile("../../../../docs/reference/workloads.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range definitions() {
		_, section, _ := strings.Cut(string(manual), "\n### "+d.name+"\n")
		section, _, _ = strings.Cut(section, "\n#")
		var want []string
		for _, f := range d.functions {
			if f.Optional {
				f.About = "Optional. " + f.About
			}
			want = append(want, fmt.Sprintf("| `%s` | %s |", f.Signature(), f.About))
		}
		for _, name := range d.aliases {
			want = append(want, "`"+name+"`")
		}
		if len(d.models) > 0 {
			want = append(want, "`"+d.models[0]+"` (default)")
		}
		for _, o := range d.options {
			value := []string{number: decimal(o.value), wholeSeconds: decimal(o.value) + "s", boolean: fmt.Sprint(o.value == 1)}
			if o.name != "settle" {
				want = append(want, fmt.Sprintf("`%s: %s`", o.name, value[o.unit]))
			} else if text := "`settle: " + value[o.unit] + "`"; !strings.Contains(string(manual), text) {
				t.Errorf("the manual lacks %s", text)
			}
		}
		for _, text := range want {
			if !strings.Contains(section, text) {
				t.Errorf("the section on %s lacks %s", d.name, text)
			}
		}
		if got := strings.Count(section, "(node"); got != len(d.functions) {
			t.Errorf("the section on %s has %d functions, want %d", d.name, got, len(d.functions))
		}
	}
}
