package report

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
)

type (
	outcome struct {
		List  []int `json:"list,omitempty"`
		Int   int   `json:"int,omitempty"`
		Epoch int   `json:"epoch,omitempty"`
	}
	outcomes struct {
		Results []outcome `json:"results"`
	}
	fetch struct {
		Topic  string `json:"topic"`
		Client string `json:"client"`
		After  int    `json:"after"`
	}
	entry struct {
		Seq   int    `json:"seq"`
		Value string `json:"value"`
	}
	fetched struct {
		Entries []entry `json:"entries,omitempty"`
		End     int     `json:"end"`
	}
)

func TestBarsShowTheVerbAndTheResult(t *testing.T) {
	read := func(key string) step { return step{Do: "read", Key: key} }
	var entries []entry
	for i := range 100 {
		entries = append(entries, entry{i, "a-long-payload"})
	}
	cases := []struct {
		in, out any
		want    string
	}{
		{Txn{1, []step{read("k1")}}, outcomes{[]outcome{{List: []int{4, 5}}}}, "read k1 → [4 5]"},
		{Txn{2, []step{read("k1"), read("k2")}}, outcomes{[]outcome{{Epoch: 3}, {}}}, "read k1, read k2 → [] epoch=3, []"},
		{Txn{3, []step{{Do: "append", Key: "k1", Value: 6}}}, outcomes{[]outcome{{}}}, "append k1 6 → ok"},
		{Txn{4, append(slices.Repeat([]step{read("a-key-with-a-very-long-name")}, 5), read("k7"))},
			outcomes{append(make([]outcome, 5), outcome{List: []int{9}})}, "read a-key-with-a-very-long-…, …, read k7 → [], …, [9]"},
		{fetch{"jobs", "c1", 0}, fetched{entries, 99}, "fetch jobs after=0 → […, seq=43 a-long-payload, …] end=99"},
		{fetch{"jobs", "c1", 99}, fetched{nil, 99}, "fetch jobs after=99 → [] end=99"},
		{json.RawMessage(`{"type":"keys"}`), json.RawMessage(`{"keys":["x"]}`), "keys → [x]"},
		{json.RawMessage(`{"type":"cas","from":1,"to":2}`), json.RawMessage(`{}`), "cas from=1 to=2 → ok"},
	}
	h := &history.History{}
	for _, c := range cases {
		h.Ops = append(h.Ops, history.Op{Client: "c1.2", In: c.in, Out: c.out, Outcome: history.OK})
	}
	say := newNotation(&labs.Run{History: h}, "k7 lacks offset 43", 1)
	for i, c := range cases {
		if in, out := say.brief(&h.Ops[i]); in+" → "+out != c.want {
			t.Errorf("got %s → %s, want %s", in, out, c.want)
		}
	}
}

func TestAnOmittedResultIsZeroOrAnEmptyListByTheKindOfKey(t *testing.T) {
	cases := []struct {
		do, key string
		out     outcome
		want    string
	}{
		{"read", "list1", outcome{List: []int{4}}, "[4]"},
		{"read", "list2", outcome{}, "[]"},
		{"read", "account1", outcome{Int: 5, Epoch: 1}, "int=5 epoch=1"},
		{"read", "account2", outcome{Epoch: 1}, "int=0 epoch=1"},
		{"read", "both", outcome{List: []int{4}, Int: 5}, "[4] int=5"},
		{"read", "other", outcome{}, "empty"},
		{"write", "account1", outcome{Epoch: 1}, "epoch=1"},
	}
	h := &history.History{}
	for _, c := range cases {
		h.Ops = append(h.Ops, history.Op{In: Txn{1, []step{{Do: c.do, Key: c.key}}}, Out: outcomes{[]outcome{c.out}}, Outcome: history.OK})
	}
	say := newNotation(&labs.Run{History: h}, "", 1)
	for i, c := range cases {
		if _, out := say.brief(&h.Ops[i]); out != c.want {
			t.Errorf("%s %s: got %s, want %s", c.do, c.key, out, c.want)
		}
	}
}

func TestAReplyIsShownInItsReadableForm(t *testing.T) {
	h := &history.History{Ops: []history.Op{{In: fetch{Topic: "jobs"}, Out: []byte("encoded"), Outcome: history.OK}}}
	decode := func(any) any {
		var f fetched
		for i := range 100 {
			f.Entries = append(f.Entries, entry{i, "text"})
		}
		return f
	}
	say := newNotation(&labs.Run{History: h, Display: labs.Display{Readable: decode}}, "entry 43 differs", 1)
	if _, out := say.long(&h.Ops[0]); out != "fetched [seq=0 text, …, seq=43 text, …, seq=99 text] end=0" {
		t.Errorf("row: %s", out)
	}
	if _, out := say.brief(&h.Ops[0]); !strings.Contains(out, "seq=43 text") {
		t.Errorf("bar: %s", out)
	}
}

func TestATimelineShowsTheNearestFaultsIfNoneWasActive(t *testing.T) {
	r := fake(40)
	i := slices.IndexFunc(r.History.Ops, func(op history.Op) bool { return op.Call > 31*time.Second })
	f, _ := newFailure(r, labs.Judged{Result: history.Refuted([]int{i}, "lost")})
	if len(f.Shades) != 2 || f.Shades[0].Name != "1 partition:region" || f.Shades[1].Name != "3 partition:node" {
		t.Fatalf("got the faults %+v, want 1 and 3", f.Shades)
	}
	for _, b := range f.Bars {
		if b.X <= f.Shades[0].X+f.Shades[0].W || b.X+b.W >= f.Shades[1].X {
			t.Errorf("%s is not drawn between the faults", b.Tag)
		}
	}
}

func TestLabelsDoNotOverlap(t *testing.T) {
	r := fake(40)
	for i := range 12 {
		start := 21*time.Second + time.Duration(i)*time.Second
		r.History.Windows = append(r.History.Windows, history.Window{Kind: "power-loss", Form: "all", Start: start, End: start + time.Second, Took: true})
	}
	for first := 0; first < 2000; first += 250 {
		f, _ := newFailure(r, labs.Judged{Result: history.Refuted([]int{first, first + 1, first + 60, 2400}, "lost")})
		type label struct {
			x, y int
			text string
		}
		var all []label
		for _, s := range f.Shades {
			all = append(all, label{s.NameX, s.Y, s.Name})
		}
		for _, k := range f.Breaks {
			all = append(all, label{k.X - letter*runes(k.Label)/2, f.Axis - 4, k.Label})
		}
		for _, b := range f.Bars {
			all = append(all, label{b.InX, b.InY, b.In}, label{b.X, b.OutY, b.Out}, label{b.X, b.TagY, b.Via})
		}
		all = slices.DeleteFunc(all, func(l label) bool { return l.text == "" })
		for i, a := range all {
			for _, b := range all[:i] {
				if max(a.y-b.y, b.y-a.y) < 11 && a.x < b.x+letter*runes(b.text) && b.x < a.x+letter*runes(a.text) {
					t.Errorf("%v overlaps %v", a, b)
				}
			}
		}
		if f.Around > 0 && f.Width > maxWidth {
			t.Errorf("%d uncited operations remain in a picture of %d pixels", f.Around, f.Width)
		}
	}
}

func TestTimelineNamesClientsAndNodes(t *testing.T) {
	r := fake(40)
	_, finding, _ := strings.Cut(write(t, r, given), `id="g-O5"`)
	op := &r.History.Ops[r.Judged[3].Ops[0]]
	for _, want := range []string{">client " + lane(op) + "<", ">via node " + op.Node + "<"} {
		if !strings.Contains(finding, want) {
			t.Errorf("the timeline lacks %s", want)
		}
	}
}

func TestOfManyCitedOperationsThoseInTheReasonAreDrawn(t *testing.T) {
	r := fake(40)
	var cited []int
	for i := range 40 {
		cited = append(cited, i)
	}
	a, b := &r.History.Ops[20], &r.History.Ops[25]
	f, _ := newFailure(r, labs.Judged{Result: history.Refuted(cited, "(%s, %s) lacks (%s, %s)", b.Client, history.Seconds(b.Return), a.Client, history.Seconds(a.Return))})
	if len(f.Ops) != 2 || f.Ops[0].Index != 20 || f.Ops[1].Index != 25 || f.More != 38 {
		t.Errorf("%d operations are drawn and %d omitted, want #20 and #25 alone", len(f.Ops), f.More)
	}
	f, _ = newFailure(r, labs.Judged{Result: history.Refuted(cited, "a cycle")})
	if len(f.Ops) != maxNamed || f.Ops[0].Index != 0 || f.Ops[maxNamed-1].Index != 39 {
		t.Errorf("%d operations are drawn, want the first and the last ones", len(f.Ops))
	}
}
