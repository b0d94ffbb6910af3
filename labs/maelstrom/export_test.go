package maelstrom

import (
	"bytes"
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
)

func TestEachWorkloadSurvivesExportAndCheck(t *testing.T) {
	models := map[string]string{
		"unique-ids": "unique-ids", "broadcast": "set-full", "g-set": "set-full", "g-counter": "counter",
		"pn-counter": "counter", "kafka": "log", "lin-kv": "kv", "txn-list-append": "list-append",
		"txn-rw-register": "rw-register",
	}
	for _, l := range Labs() {
		if l.Name == "echo" { // no model checks echoes
			continue
		}
		t.Run(l.Name, func(t *testing.T) {
			roundTrip(t, run(t, l, "", "partition").History.Ops, codec, models[l.Name])
		})
	}
}

// roundTrip checks the history of a correct system with a model, as it is saved and as it is exported in each format.
func roundTrip(t *testing.T, ops []history.Op, codec history.Codec, model string) {
	t.Helper()
	m, ok := checker.ModelNamed(model)
	if !ok {
		t.Fatalf("there is no model %q", model)
	}
	files := map[history.Dialect]*bytes.Buffer{history.Lines: {}, history.EDN: {}, history.JepsenLine: {}}
	if err := history.WriteOps(files[history.Lines], ops, codec); err != nil {
		t.Fatal(err)
	}
	h, err := history.Collect(history.ReadAny(bytes.NewReader(files[history.Lines].Bytes())))
	if err != nil {
		t.Fatal(err)
	}
	values := func(op *history.Op) (f string, in, out history.Value, ok bool) {
		request := op.In.(history.Jepsen)
		reply, _ := op.Out.(history.Jepsen)
		return request.F, request.Value, reply.Value, true
	}
	for d, file := range files {
		if d != history.Lines {
			if err := history.WriteJepsen(file, h.Ops, d, values); err != nil {
				t.Fatal(err)
			}
		}
		if j, err := m.Judge(history.ReadAny(file), checker.Question{}); err != nil || j.Verdict != history.Pass {
			t.Errorf("%s as %s: %s %s, %v", d, model, j.Verdict, j.Reason, err)
		}
	}
}
