package composetest

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
)

const stockModel = `
init = 1

def step(left, op, result):
    sold = left >= op["n"]
    if result not in (UNKNOWN, sold):
        fail("%d are left" % left)
    return left - op["n"] if sold else left
`

func TestBuiltInAndStarlarkModelsJudgeRecordedOperations(t *testing.T) {
	star := filepath.Join(t.TempDir(), "stock.star")
	if err := os.WriteFile(star, []byte(stockModel), 0o666); err != nil {
		t.Fatal(err)
	}
	type step struct {
		op     Op
		result any
	}
	timeout := errors.New("timeout")
	write, read := step{Op{F: "write", Key: "x", Value: 1}, nil}, Op{F: "read", Key: "x"}
	cas := step{Op{F: "cas", Value: []int{1, 2}}, nil}
	add := step{Op{F: "add", Value: 1}, nil}
	appended := step{Op{F: "txn", Value: [][]any{{"append", "x", 1}}}, [][]any{{"append", "x", 1}}}
	list := Op{F: "txn", Value: [][]any{{"r", "x", nil}}}
	buy := Op{F: "buy", Args: map[string]any{"n": 1}}
	for _, c := range []struct {
		model string
		steps []step
		want  history.Verdict
	}{
		{"kv", []step{write, {read, 1}, {Op{F: "read", Key: "y"}, nil}}, history.Pass},
		{"kv", []step{write, {read, nil}}, history.Fail},
		{"kv", []step{{write.op, timeout}, {read, nil}, {read, 1}}, history.Pass},
		{"kv", []step{{write.op, timeout}}, history.Undetermined},
		{"register", []step{write, {read, 1}}, history.Pass},
		{"register", []step{write, {read, nil}}, history.Fail},
		{"cas-register", []step{{Op{F: "write", Value: 1}, nil}, cas, {Op{F: "read"}, 2}}, history.Pass},
		{"cas-register", []step{{Op{F: "write", Value: 1}, nil}, cas, {Op{F: "read"}, 1}}, history.Fail},
		{"set", []step{add, {Op{F: "read"}, []int{1}}}, history.Pass},
		{"set", []step{add, {Op{F: "read"}, []int{}}}, history.Fail},
		{"counter", []step{add, {Op{F: "read"}, 1}}, history.Pass},
		{"counter", []step{add, {Op{F: "read"}, 0}}, history.Fail},
		{"list-append", []step{appended, {list, [][]any{{"r", "x", []int{1}}}}}, history.Pass},
		{"list-append", []step{appended, {list, [][]any{{"r", "x", []int{2}}}}}, history.Fail},
		{star, []step{{buy, true}, {buy, false}}, history.Pass},
		{star, []step{{buy, true}, {buy, true}}, history.Fail},
	} {
		cluster := &Cluster{t: t}
		for _, s := range c.steps {
			err, _ := s.result.(error)
			cluster.Call(0, s.op).End(s.result, err)
		}
		m, err := findModel(c.model)
		if err != nil {
			t.Fatal(err)
		}
		got, err := judge(m, checker.Question{NullRead: "initial"}, cluster.recorder.History())
		if err != nil || got.Verdict != c.want {
			t.Errorf("%s, %v: got %s (%s), %v; want %s", m.Name, c.steps, got.Verdict, got.Reason, err, c.want)
		}
	}
}

func TestUnknownOperationOrModelIsAnError(t *testing.T) {
	cluster := &Cluster{t: t}
	cluster.Call(0, Op{F: "launch"}).OK(nil)
	m, _ := findModel("kv")
	if _, err := judge(m, checker.Question{}, cluster.recorder.History()); err == nil || !strings.Contains(err.Error(), "launch") {
		t.Errorf("got %v", err)
	}
	if _, err := findModel("kvv"); err == nil || !strings.Contains(err.Error(), "cas-register") {
		t.Errorf("got %v", err)
	}
}
