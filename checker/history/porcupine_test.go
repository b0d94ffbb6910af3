package history_test

import (
	"encoding/json"
	"math"
	"testing"

	"github.com/anishathalye/porcupine"

	"faultlab/checker/history"
)

func TestTouchingOperationsAreInOrderOnlyIfClientIdsAreSet(t *testing.T) {
	for id, want := range []string{"does not name a client", "operations with one ClientId are in order"} {
		get := map[string]any{"Op": "get"}
		text, _ := json.Marshal([]porcupine.Operation{
			{ClientId: id, Input: get, Call: 10, Return: 20}, {ClientId: id, Input: get, Call: 20, Return: 30},
		})
		got, _ := readFiles(t, history.Checked, string(text))
		contains(t, string(text), got, want)
	}
}

func TestPorcupinesTypesAreReadAsEncodingJSONWritesThem(t *testing.T) {
	type kvInput struct {
		Op         uint8
		Key, Value string
	}
	type kvOutput struct{ Value string }
	type fields = map[string]any
	const now = 1772355600_000000000
	one := func(in, out any) []porcupine.Operation {
		return []porcupine.Operation{{Input: in, Output: out, Call: 1, Return: 2}}
	}
	for _, c := range []struct {
		saved any
		want  string
	}{
		{[]porcupine.Operation{
			{ClientId: 1, Input: kvInput{0, "k", ""}, Output: kvOutput{"v"}, Call: now + 4, Return: now + 9},
			{ClientId: 0, Input: kvInput{1, "k", "v"}, Output: kvOutput{}, Call: now, Return: now + 5},
			{ClientId: 0, Input: kvInput{2, "k", "w"}, Call: now + 6, Return: math.MaxInt64},
		}, "0 put [k v] -> ok [k nil] [0,5]\n1 get [k nil] -> ok [k v] [4,9]\n0 append [k w] -> unknown [6,6]\nOp 0 is get"},
		{[]porcupine.Event{
			{Kind: porcupine.CallEvent, Value: kvInput{1, "k", "v"}, Id: 7},
			{ClientId: 1, Kind: porcupine.CallEvent, Value: kvInput{0, "k", ""}, Id: 3},
			{ClientId: 1, Kind: porcupine.ReturnEvent, Value: kvOutput{}, Id: 3},
		}, "0 put [k v] -> unknown [1,2]\n1 get [k nil] -> ok [k \"\"] [2,3]"},
		{append(one(fields{"Op": false, "Value": 5}, 0), one(fields{"Op": true, "Value": 0}, 5)...), "put 5 -> ok nil [1,2]\n get nil -> ok 5"},
		{one(fields{"Op": 2, "Arg1": 1, "Arg2": 2}, fields{"Ok": false, "Value": 0}), "cas [1 2] -> ok false"},
		{one(fields{"op": "Get", "key": 1}, fields{"value": "", "found": false}), "get [1 nil] -> ok [1 nil]"},
		{one(fields{"Op": "Put", "Value": 1}, fields{"Err": "timeout"}), "put 1 -> unknown"},
		{one(fields{"Op": "Get"}, fields{"Result": 1}), `the field "result" of an Output`},
		{one(struct{ op int }{1}, nil), "fields that start with a capital"},
		{one(fields{"Op": 9}, nil), "want an Input whose Op"},
		{[]porcupine.Operation{{Input: kvInput{}, Call: 5}}, "no later than the Return"},
		{[]porcupine.Event{{Kind: porcupine.ReturnEvent, Value: kvOutput{}}}, "want an Id that one call event has"},
	} {
		compact, _ := json.Marshal(c.saved)
		indented, _ := json.MarshalIndent(c.saved, "", " ")
		for _, text := range []string{string(compact), string(indented)} {
			got, _ := readFiles(t, history.Checked, text)
			contains(t, text, got, c.want)
		}
	}
}
