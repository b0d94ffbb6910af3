package report

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes/raftlog"
)

func leads(at time.Duration, node, group string, term uint64) history.Event {
	return history.Event{At: at, Node: node, Event: raftlog.Leads{Group: group, Term: term}}
}

func TestTenureEndsAtNextElectionOrCrash(t *testing.T) {
	r := &labs.Run{History: &history.History{
		Windows: []history.Window{
			{Kind: "pause", Start: 2, End: 3, Down: []string{"n1"}, Took: true},
			{Kind: "kill", Start: 6, End: 7, Down: []string{"n2"}},
			{Kind: "kill", Start: 8, End: 9, Down: []string{"n2"}, Took: true},
		},
		Events: []history.Event{leads(1, "n1", "A", 1), leads(1, "n1", "B", 1), leads(4, "n2", "A", 3), leads(5, "n3", "A", 2)},
	}}
	want := []tenure{{"n1", "A", period{1, 4}}, {"n1", "B", period{1, 10}}, {"n2", "A", period{4, 8}}}
	if got := tenures(r, 10); !slices.Equal(got, want) {
		t.Errorf("elected leaders: got %v, want %v", got, want)
	}
	r.History.Events = []history.Event{
		{At: 1, Event: labs.LeaderChange{Leader: "n1"}}, {At: 3, Event: labs.LeaderChange{}}, {At: 5, Event: labs.LeaderChange{Leader: "n3"}},
	}
	if got, want := tenures(r, 10), []tenure{{"n1", "", period{1, 3}}, {"n3", "", period{5, 10}}}; !slices.Equal(got, want) {
		t.Errorf("polled leaders: got %v, want %v", got, want)
	}
}

func TestNodeRowsShowFaultsAndLeaders(t *testing.T) {
	r := fake(20)
	r.History.Windows[1].Down = []string{"a1"} // this fault never took effect
	r.History.Windows = append(r.History.Windows,
		history.Window{Kind: "kill", Start: 15 * time.Second, End: 16 * time.Second, Down: []string{"b1"}, Took: true},
		history.Window{Kind: "slow", Start: time.Minute, End: time.Minute, Hurts: []history.Link{{From: "c1", To: "c3"}}, Took: true})
	r.History.Events = []history.Event{leads(0, "a2", "Y", 1), leads(0, "a2", "X", 1), leads(42*time.Second, "a3", "X", 2)}
	s := newSeries(r.History)
	rows := map[string]*nodeRow{}
	for _, region := range newFigure(s, r).Regions {
		for _, row := range region.Nodes {
			rows[row.Name] = row
		}
	}
	for _, c := range []struct {
		node   string
		second time.Duration
		want   condition
	}{{"b1", 11, healthy}, {"b1", 13, cutOff}, {"b1", 15, down}, {"a1", 13, healthy}, {"a1", 31, healthy}, {"c3", 60, degraded}} {
		if got := rows[c.node].conditions[s.cell(c.second*time.Second)]; got != c.want {
			t.Errorf("%s at %d s: got condition %d, want %d", c.node, c.second, got, c.want)
		}
	}
	if l := rows["a2"].Labels; len(l) != 2 || l[0].Name != "X Y" || l[1].Name != "Y" || l[1].Left != rows["a3"].Labels[0].Left {
		t.Errorf("a2 should lead X and Y until a3 takes over X: %+v", l)
	}
	for node, want := range map[string]int{"a2": 0, "a3": s.cell(42 * time.Second)} {
		var stroke path
		stroke.box(want*cellWidth, rowHeight-electionHeight-10, cellWidth, electionHeight)
		drawn := rows[node].Areas[len(rows[node].Areas)-1].Path
		if !strings.Contains(drawn, string(stroke)) || strings.Count(drawn, fmt.Sprintf("v%dh", electionHeight/10)) != 1 {
			t.Errorf("%s should have only the election stroke %s: %s", node, stroke, drawn)
		}
	}
	if len(rows["c2"].Exits) != 1 || len(rows["c1"].Exits) != 0 {
		t.Error("only c2 should have the mark of a node failure")
	}
}

func TestChartOfLongRunOnLargeClusterIsBounded(t *testing.T) {
	r := fake(5)
	h := r.History
	h.End = 10 * time.Hour
	for i := range 300 {
		h.Members = append(h.Members, history.Member{ID: fmt.Sprint("n", i), Region: "A"})
	}
	for i := range 30_000 {
		h.Events = append(h.Events, leads(time.Duration(i)*time.Second, h.Members[i%len(h.Members)].ID, fmt.Sprint("G", i%7), uint64(i)))
	}
	header, _, _ := strings.Cut(write(t, r, given), "</header>")
	if rows := strings.Count(header, `class="panel node"`); rows != 3 || len(header) > 100_000 {
		t.Errorf("%d rows for 3 regions, in %d bytes", rows, len(header))
	}
}

func TestRunWithoutOperationsHasNoEmptyCharts(t *testing.T) {
	r := logged()
	r.History.Ops = nil
	page := write(t, r, given)
	for _, empty := range []string{"Operations per second", "Latency", "all clients", " of 0", "Success rate", `class="facts"`, "could not be drawn"} {
		if strings.Contains(page, empty) {
			t.Errorf("the page has %q", empty)
		}
	}
	if !strings.Contains(page, `<path class="cut"`) {
		t.Error("the chart does not show the partition")
	}
	if r.History.Windows = nil; strings.Contains(write(t, r, given), `id="chart"`) {
		t.Error("a run without operations and faults has a chart")
	}
}
