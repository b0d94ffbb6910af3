package errorcount

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/nodes/wire"
)

// failing returns n operations to which a node replied with an error.
func failing(node string, n int, text string) []*history.Op {
	return slices.Repeat([]*history.Op{{Node: node, Out: wire.Error{Text: text}, Outcome: history.Failed}}, n)
}

func TestClauseGivesCommonestErrorsPerNode(t *testing.T) {
	type NotYet struct{ Why string }
	type SendOK struct{}
	for name, test := range map[string]struct {
		ops  [][]*history.Op
		want string
	}{
		"the node that differs comes first": {
			[][]*history.Op{failing("n1", 3000, "not the leader"), failing("n3", 2200, "transfer"), failing("n2", 1, "not the leader")},
			`n3: "transfer" (2200 times); on n1, n2: "not the leader" (3001 times)`,
		},
		"a rare error is left out, although it is the last": {
			[][]*history.Op{failing("n1", 10, "busy"), failing("n1", 100, "full"), failing("n1", 1, "closed")},
			`n1: "full" (100 times), "busy" (10 times)`,
		},
		"numbers, addresses and ids are ignored": {
			[][]*history.Op{
				failing("n1", 1, "dial 10.0.0.1:80: request 7f3a-beef refused"),
				failing("n1", 1, "dial [fe80::abcd]:8080: request deadbeef refused\nhint"),
			},
			`n1: "dial 10.0.0.1:80: request 7f3a-beef refused" or similar (2 times)`,
		},
		"the names of nodes are ignored": {
			[][]*history.Op{failing("west", 1, "west is down"), failing("east", 1, "east is down")},
			`east, west: "east is down" or similar (2 times)`,
		},
		"other words are not ignored": {
			[][]*history.Op{failing("n10", 1, "read 1 failed"), failing("n2", 1, "write 1 failed")},
			`n2: "write 1 failed" (once); on n10: "read 1 failed" (once)`,
		},
		"error codes are not ignored": {
			[][]*history.Op{failing("n1", 2, "status 404"), failing("n1", 900, "status 503"), failing("n2", 1, "err_code=10008")},
			`n1: "status 503" (900 times); on n2: "err_code=10008" (once)`,
		},
		"other numbers are not error codes": {
			[][]*history.Op{failing("n1", 1, "cannot decode 10 bytes"), failing("n1", 1, "cannot decode 20 bytes")},
			`n1: "cannot decode 10 bytes" or similar (2 times)`,
		},
		"failures without a message": {
			[][]*history.Op{{{Node: "a"}, {Node: "a", Out: wire.Error{Code: 11}}, {Node: "a", Out: 1, Outcome: history.Failed}}},
			`a: a rejection (once), "error code 11" (once), no reply within the timeout (once)`,
		},
		"other replies are named": {
			[][]*history.Op{{{Node: "a", Out: NotYet{"sealed"}, Outcome: history.Unknown}, {Node: "b", Out: SendOK{}, Outcome: history.Failed}}},
			`a: the reply "not_yet": "sealed" (once); on b: the reply "send_ok" (once)`,
		},
		"control characters are escaped": {[][]*history.Op{failing("a", 1, "\x1b[2J")}, `a: "\x1b[2J" (once)`},
	} {
		if got := Clause(slices.Concat(test.ops...)).Text; got != Lead+test.want {
			t.Errorf("%s:\ngot  %s\nwant %s", name, got, Lead+test.want)
		}
	}
	if got := Clause(nil).Text; got != "" {
		t.Errorf("without operations, the clause is %q", got)
	}
}

func TestClauseAndSavedTableAreBounded(t *testing.T) {
	var ops []*history.Op
	for node := range 20 {
		for kind := range 20 {
			text := fmt.Sprintf("type %c%c %s cause", 'g'+node, 'g'+kind, strings.Repeat("long ", 500))
			ops = append(ops, failing(fmt.Sprint("n", node), 1, text)...)
		}
	}
	got := Clause(ops).Text
	if len(got) > 800 || strings.Count(got, `cause"`) != maxLines || !strings.HasSuffix(got, "the other nodes (16): other errors") {
		t.Errorf("%d bytes: %s", len(got), got)
	}
	if saved := (Table{}).Plus(Of(ops)); len(saved) != 20*8 || len(saved[0].Text) != 300 {
		t.Errorf("the saved table has %d counts, and the first has %d bytes", len(saved), len(saved[0].Text))
	}
}

func TestSumOfTablesEqualsTableOfAllOperations(t *testing.T) {
	a, b, c := failing("n1", 2, "term 9"), failing("n1", 3, "term 10"), failing("n2", 1, "busy")
	want := Of(slices.Concat(a, b, c))
	for _, got := range []Table{Of(a).Plus(Of(b)).Plus(Of(c)), Of(c).Plus(Of(b)).Plus(Of(a))} {
		if !reflect.DeepEqual(got, want) || got[0].Times != 5 {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
