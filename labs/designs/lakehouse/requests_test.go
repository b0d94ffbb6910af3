package lakehouse

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/requesttest"
	"faultlab/nodes"
	"faultlab/nodes/designs/lakehouse"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

func salesIn(id, city string, n int) lakehouse.Append {
	row := []lakehouse.Value{"1", "1", lakehouse.Text(city), "2.5"}
	all := slices.Repeat([][]lakehouse.Value{row}, n)
	return lakehouse.Append{ID: id, Rows: map[string][][]lakehouse.Value{"sales": all}}
}

func expectSales(t *testing.T, c *requesttest.Cluster, want int) {
	t.Helper()
	got := requesttest.Each[lakehouse.Rows](c, "eb", lakehouse.SQL{Text: "select count(*) from sales"})
	if got.Rows[0][0] != whole(want) {
		t.Errorf("number of rows in sales: got %v, want %d", got.Rows, want)
	}
}

func TestAppendIgnoresTableWithoutRows(t *testing.T) {
	c := requesttest.Start(t, Lab())
	b := salesIn("a", "ulm", 1)
	b.Rows["stock"] = nil
	requesttest.Each[lakehouse.Committed](c, "ea", b)
	expectSales(t, c, 1)
}

func TestReusedIDIsRefused(t *testing.T) {
	c := requesttest.Start(t, Lab())
	requesttest.Each[lakehouse.Committed](c, "ea", salesIn("a", "ulm", 1))
	requesttest.Each[replicated.Refused](c, "eb", salesIn("a", "bern", 1),
		lakehouse.Delete{ID: "a", From: "sales", Where: "1"})
	requesttest.Each[lakehouse.Committed](c, "ec", salesIn("a", "ulm", 1))
	expectSales(t, c, 1)
}

func TestAbandonedCompactionDoesNotAcknowledgeLaterRequest(t *testing.T) {
	c := requesttest.Start(t, Lab())
	first := lakehouse.Compact{Table: "sales", First: true}
	var started replicated.NotYet
	for _, id := range []string{"a", "b"} {
		requesttest.Each[lakehouse.Committed](c, "ea", salesIn(id, "ulm", 1))
		started = requesttest.Want[replicated.NotYet](c, first)
		c.Wait(5 * time.Second)
	}
	requesttest.Want[replicated.Done](c, first.Again(started))
	if got := requesttest.Want[lakehouse.Committed](c, salesIn("c", "ulm", 1)); got.Snapshot != 5 {
		t.Errorf("snapshot after three appends and two compactions: got %d, want 5", got.Snapshot)
	}
}

func TestRunningCompactionDoesNotServeLaterRequest(t *testing.T) {
	c := requesttest.Start(t, Lab())
	first := lakehouse.Compact{Table: "sales", First: true}
	requesttest.Each[lakehouse.Committed](c, "ea", salesIn("a", "ulm", 1))
	started := c.Send(first, first)
	c.Wait(5 * time.Second)
	requesttest.Want[replicated.Done](c, first.Again(started[1]))
	if got := requesttest.Want[lakehouse.Committed](c, salesIn("b", "ulm", 1)); got.Snapshot != 4 {
		t.Errorf("snapshot after two appends and two compactions: got %d, want 4", got.Snapshot)
	}
}

func TestCompactionStartsAgainIfAnotherEngineReplacesItsFiles(t *testing.T) {
	c := requesttest.Start(t, Lab())
	requesttest.Each[lakehouse.Committed](c, "ea", salesIn("a", "ulm", 1))
	for _, engine := range []nodes.ID{"ea", "eb"} {
		requesttest.Each[replicated.NotYet](c, engine, lakehouse.Compact{Table: "sales", First: true})
	}
	c.Wait(5 * time.Second)
	if got := requesttest.Want[lakehouse.Committed](c, salesIn("b", "ulm", 1)); got.Snapshot != 4 {
		t.Errorf("snapshot after two appends and two compactions: got %d, want 4", got.Snapshot)
	}
}

func TestMalformedRequestsAreRefused(t *testing.T) {
	c := requesttest.Start(t, Lab())
	requesttest.Each[wire.Error](c, "ka", salesIn("a", "ulm", 1), lakehouse.List{})
	requesttest.Each[wire.Error](c, "oa1", lakehouse.SQL{Text: "select 1"}, lakehouse.Compact{Table: "sales"})
	requesttest.Each[wire.Error](c, "ea", lakehouse.List{},
		salesIn("eb"+lakehouse.CompactionMark+"1", "ulm", 1), salesIn(strings.Repeat("x", 1025), "ulm", 1))
}

func TestTableLargerThanInitialCacheIsReadable(t *testing.T) {
	c := requesttest.Start(t, Lab())
	for i := range 6 {
		requesttest.Each[lakehouse.Committed](c, "ea", salesIn(fmt.Sprint(i), "ulm", rowsMost))
	}
	expectSales(t, c, 6*rowsMost)
}

func TestCommittedPredicateDoesNotFailOnLongValues(t *testing.T) {
	c := requesttest.Start(t, Lab())
	where := func(concats int) lakehouse.Delete {
		return lakehouse.Delete{ID: "d", From: "sales", Where: "city<city" + strings.Repeat("||city", concats)}
	}
	requesttest.Each[replicated.Refused](c, "ea", where(17))
	requesttest.Each[lakehouse.Committed](c, "ea", salesIn("a", strings.Repeat("x", valueMost-2), 1), where(16))
	expectSales(t, c, 0)
}

func TestOracleAcceptsNulInText(t *testing.T) {
	p := openPlain()
	defer p.close()
	p.do(salesIn("a", "u\x00'", 1))
	if got := p.query("select city from sales"); got[0][0] != lakehouse.Text("u\x00'") {
		t.Errorf("city in the oracle: got %v, want the text with its NUL byte and quote", got)
	}
}

func TestChecksDoNotPanicOnManualRequests(t *testing.T) {
	h := &history.History{Ops: []history.Op{
		{In: lakehouse.Append{Rows: map[string][][]lakehouse.Value{"sales": {{}}}}},
	}}
	rows(&h.Ops[0])
}
