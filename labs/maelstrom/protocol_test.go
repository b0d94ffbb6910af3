package maelstrom

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"faultlab/checker/history"
	"faultlab/labs"
)

// closedSchema compiles a lab's schema so that it rejects the fields that it does not declare.
func closedSchema(t *testing.T, l labs.Lab) *jsonschema.Schema {
	t.Helper()
	document, err := jsonschema.UnmarshalJSON(bytes.NewReader(l.ProtocolSchema()))
	if err != nil {
		t.Fatal(err)
	}
	for _, definition := range document.(map[string]any)["$defs"].(map[string]any) {
		definition.(map[string]any)["additionalProperties"] = false
	}
	c := jsonschema.NewCompiler()
	if err := c.AddResource("protocol.json", document); err != nil {
		t.Fatal(err)
	}
	return c.MustCompile("protocol.json")
}

func TestAProtocolDeclaresEveryMessageAndFieldOfItsWorkload(t *testing.T) {
	for _, l := range Labs() {
		schema, ops := closedSchema(t, l), run(t, l, "", "none").History.Ops
		for _, op := range slices.Concat(ops[:100], ops[len(ops)-100:]) {
			for _, body := range []any{op.In, op.Out} {
				encoded, err := codec.Encode(body)
				if err != nil {
					t.Fatal(err)
				}
				value, _ := jsonschema.UnmarshalJSON(bytes.NewReader(encoded))
				if schema.Validate(value) != nil {
					t.Fatalf("the schema of %s rejects %s", l.Name, encoded)
				}
			}
		}
	}
}

func TestAFieldThatNoReplyHasIsNotReportedAsLostData(t *testing.T) {
	for _, c := range []struct {
		lab       labs.Lab
		id, field string
		empty     any
	}{
		{BroadcastLab(), "B1", "messages", ReadOK{}},
		{GSet(), "S1", "value", ReadOK{}},
		{LinKV(), "L1", "value", ReadOK{}},
		{Kafka(), "K1", "msgs", PollOK{}},
	} {
		r := run(t, c.lab, "", "none")
		for i, op := range r.History.Ops {
			if nameOf(op.Out) == nameOf(c.empty) {
				r.History.Ops[i].Out = c.empty
			}
		}
		r.Judge(c.lab)
		j := r.Judged[slices.IndexFunc(r.Judged, func(j labs.Judged) bool { return j.ID == c.id })]
		if j.Verdict != history.Fail || !strings.Contains(j.Reason, `broke the protocol: no `+nameOf(c.empty)+` has the field "`+c.field) {
			t.Errorf("%s is %v: %s", c.id, j.Verdict, j.Reason)
		}
	}
}
