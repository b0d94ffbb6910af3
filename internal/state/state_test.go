package state

import (
	"container/list"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/btree"
)

type (
	ID struct {
		Session string
		Number  int
	}
	lock struct {
		owner ID
		keys  []string
	}
	shard struct {
		name   string
		parent *node
		values map[string][]int
		locks  map[ID]*lock
	}
	node struct {
		mu      sync.Mutex
		random  *rand.Rand
		handler func()
		term    uint64
		idle    bool
		timeout time.Duration
		since   time.Time
		data    []byte
		shards  []*shard
		byName  map[string]*shard
		recent  []lock
		extra   any
		cache   map[string]int `inspect:"-"`
	}
)

func example() *node {
	n := &node{
		random: rand.New(rand.NewPCG(1, 2)), handler: func() {}, term: 3, timeout: time.Second, since: time.Unix(1e9, 5).UTC(),
		data: []byte{0, 1}, extra: ID{"a b", 0}, cache: map[string]int{"k1": 1},
	}
	s := &shard{"A", n, map[string][]int{"k1": {1, 2}, "k10": nil, "k2": {7}}, map[ID]*lock{{"c3", 17}: {owner: ID{"c3", 17}, keys: []string{"k1"}}}}
	n.shards, n.byName = []*shard{s}, map[string]*shard{"A": s}
	n.mu.Lock()
	return n
}

func text(entries []Entry) string {
	var b strings.Builder
	for _, e := range entries {
		fmt.Fprintf(&b, "%s = %s\n", e.Path, e.Value)
	}
	return b.String()
}

func TestReadSelectsByKeyAndPath(t *testing.T) {
	const held, k1 = "shards[A].locks[c3/17] = {owner:c3/17 keys:[k1]}\n", "shards[A].values[k1] = [1 2]\n"
	const values = k1 + "shards[A].values[k2] = [7]\nshards[A].values[k10] = []\n"
	for filter, want := range map[Filter]string{
		{}: "byName[A] = -> shards[A]\ndata = <2 bytes, crc 36de2269>\nextra = \"a b\"/0\n" + held + "shards[A].name = A\n" +
			values + "since = 2001-09-09T01:46:40.000000005Z\nterm = 3\ntimeout = 1s\n",
		{Key: "k1"}:                           held + k1,
		{Key: "c3 #17"}:                       held,
		{Key: "7"}:                            "shards[A].values[k2] = [7]\n",
		{Key: "c3/1"}:                         "",
		{Path: "shards[A].values"}:            values,
		{Path: "shards[A].values", Key: "k1"}: k1,
		{Path: "cache"}:                       "cache[k1] = 1\n",
	} {
		if got := text(NewReader(filter).Read(example())); got != want {
			t.Errorf("%+v:\n%swant:\n%s", filter, got, want)
		}
	}
}

func TestReadShowsUnusualTypes(t *testing.T) {
	type id struct{ _ func() }
	var atomics struct {
		n atomic.Int64
		p atomic.Pointer[lock]
	}
	atomics.n.Store(5)
	atomics.p.Store(&lock{keys: []string{"k1"}})
	for _, test := range []struct {
		root      any
		key, want string
	}{
		{struct{ data []byte }{[]byte("put k1")}, "k1", "data = \"put k1\"\n"},
		{struct{ month time.Month }{time.May}, "May", "month = May\n"},
		{map[string]any{"x": 0}, "", "[x] = 0\n"},
		{&atomics, "", "n = {v:5}\np = {keys:[k1]}\n"},
		{[]id{{}}, "", "[#0] = {}\n"},
	} {
		if got := text(NewReader(Filter{Key: test.key}).Read(test.root)); got != test.want {
			t.Errorf("%T:\n%swant:\n%s", test.root, got, test.want)
		}
	}
}

func TestReadCutsDeepNesting(t *testing.T) {
	long, cyclic := list.New(), []any{nil}
	for i := range 20000 {
		long.PushBack(i)
	}
	cyclic[0] = cyclic
	for _, root := range []any{long, cyclic} {
		if got := text(NewReader(Filter{}).Read(root)); len(got) > 1e6 || !strings.Contains(got, "<nested too deeply>") {
			t.Errorf("%T: %d bytes", root, len(got))
		}
	}
}

func TestDiffIgnoresMovedElements(t *testing.T) {
	n, r := example(), NewReader(Filter{})
	n.recent = []lock{{owner: ID{"c1", 1}}, {owner: ID{"c1", 2}}, {owner: ID{"c1", 3}}}
	before := r.Read(n)
	n.recent, n.term, n.idle = n.recent[1:], 4, true
	want := []string{"idle = true", "recent[#0] is cleared; it was {owner:c1/1}", "term: 3 -> 4"}
	if got := Diff(before, r.Read(n)); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got %v", got)
	}
}

func TestChangeOfLongValueShowsItsEnd(t *testing.T) {
	list := "[" + strings.Repeat("1 ", 50)
	if got := (Change{"l", list + "2]", list + "2 3]"}).String(); got != "l: … 1 2] -> … 1 2 3]" {
		t.Errorf("got %s", got)
	}
}

func TestOutlineFoldsLargeParts(t *testing.T) {
	n := example()
	for i := range 100 {
		n.shards[0].values[fmt.Sprint("x.", i)] = nil
	}
	entries := NewReader(Filter{}).Read(n)
	for limit := 1; limit < 20; limit++ {
		if got := Outline(entries, limit); len(got) > limit {
			t.Errorf("limit %d:\n%s", limit, text(got))
		}
	}
	if got := Outline(entries, 2); got[1] != (Entry{"…", fmt.Sprintf("<%d values>", len(entries)-1)}) {
		t.Errorf("got:\n%s", text(got))
	}
	if got := Outline(entries, 12); !slices.Contains(got, Entry{"shards[A].values", "<103 values>"}) {
		t.Errorf("got:\n%s", text(got))
	}
}

func TestFindReturnsSharedObjectOnce(t *testing.T) {
	if n := example(); !slices.Equal(Find[shard](n), n.shards) {
		t.Errorf("got %v", Find[shard](n))
	}
}

func TestAKeyMatchesAcrossFieldNames(t *testing.T) {
	type record struct {
		Producer string
		Number   int
	}
	root := &struct{ log []record }{[]record{{"c3", 17}}}
	if got := NewReader(Filter{Key: "c3/17"}).Read(root); len(got) != 1 {
		t.Errorf("c3/17 selects %v", got)
	}
	if got := NewReader(Filter{Key: "c3/1"}).Read(root); len(got) != 0 {
		t.Errorf("c3/1 selects %v", got)
	}
}

func TestAValueThatBecomesSeveralEntriesIsNotCleared(t *testing.T) {
	changes := Diff([]Entry{{"a[x]", "{N:1}"}}, []Entry{{"a[x].N", "2"}})
	if len(changes) != 2 || changes[0].After == "" {
		t.Errorf("the changes are %v", changes)
	}
}

func TestZerosDistinguishAZeroFromAnAbsentField(t *testing.T) {
	n := example()
	n.term, n.byName = 0, map[string]*shard{}
	for path, want := range map[string]string{
		"term": "0", "idle": "false", "extra.Number": "0", "recent": "<empty>", "byName": "<empty>",
		"shards[A].locks[c3/17].keys": "[k1]", "shards[B].name": "",
	} {
		if want != "" {
			want = path + " = " + want + "\n"
		}
		if got := text(NewReader(Filter{Path: path, Zeros: true}).Read(n)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestDiffShowsChangesToAndFromZero(t *testing.T) {
	n, r := example(), NewReader(Filter{Zeros: true})
	before := r.Read(n)
	n.term, n.idle = 0, true
	if got := fmt.Sprint(Diff(before, r.Read(n))); got != "[idle: false -> true term: 3 -> 0]" {
		t.Errorf("got %s", got)
	}
}

func TestBTreeIsShownAsItsItems(t *testing.T) {
	type pair struct{ key, value int }
	var root struct {
		byKey  struct{ *btree.BTreeG[pair] }
		sorted *btree.BTreeG[int]
	}
	root.byKey.BTreeG = btree.NewG(2, func(a, b pair) bool { return a.key < b.key })
	root.sorted = btree.NewOrderedG[int](2)
	var byKey, sorted []Entry
	for i := range 20 {
		root.byKey.ReplaceOrInsert(pair{2 * i, i})
		root.sorted.ReplaceOrInsert(19 - i)
		byKey = append(byKey, Entry{fmt.Sprintf("byKey[%d]", 2*i), fmt.Sprint(i)})
		sorted = append(sorted, Entry{fmt.Sprintf("sorted[#%d]", i), fmt.Sprint(i)})
	}
	if got := NewReader(Filter{}).Read(&root); !slices.Equal(got, append(byKey, sorted...)) {
		t.Errorf("got\n%s", text(got))
	}
}

func TestInlineChunksAddNothingToPaths(t *testing.T) {
	type line struct{ seq int }
	type chunk struct {
		lines []line `inspect:"inline"`
	}
	var root struct {
		one, two struct {
			chunks []chunk `inspect:"inline"`
		}
	}
	root.one.chunks = []chunk{{[]line{{1}}}}
	root.two.chunks = []chunk{{[]line{{2}}}, {[]line{{3}}}}
	want := []Entry{{"one[#0]", "{seq:1}"}, {"two[#0][#0]", "{seq:2}"}, {"two[#1][#0]", "{seq:3}"}}
	if got := NewReader(Filter{}).Read(&root); !slices.Equal(got, want) {
		t.Errorf("got\n%s", text(got))
	}
}

func TestLookupFindsOnlyKeysOfBTree(t *testing.T) {
	type pair struct{ key, value string }
	tree := btree.NewG(2, func(a, b pair) bool { return a.key < b.key })
	for i := 0; i < 40; i += 2 {
		tree.ReplaceOrInsert(pair{fmt.Sprint(i), fmt.Sprint("v", i)})
	}
	for i := range 40 {
		got := Lookup(reflect.ValueOf(tree), fmt.Sprint(i))
		if got.IsValid() != (i%2 == 0) || got.IsValid() && got.String() != fmt.Sprint("v", i) {
			t.Errorf("key %d has %v", i, got)
		}
	}
}

func TestAKeyDoesNotMatchUnrelatedFields(t *testing.T) {
	for text, want := range map[string]bool{
		"{From:{Region:C Node:c1} ticks:2}":   false,
		"{From:{Node:c1} Number:2}":           false,
		"{Region:C Node:c1 ticks:2}":          false,
		"{Node:c1 ticks:2 Sent:true}":         false,
		"{Of:{Range:c1 Epoch:2} Sent:true}":   true,
		"{Seq:9 Producer:c1 Number:2 Key:k1}": true,
	} {
		if got := WordsOf("c1/2").In(text); got != want {
			t.Errorf("c1/2 in %s: got %t", text, got)
		}
	}
}

func TestAKeySelectsTheObjectBehindAPointer(t *testing.T) {
	n := example()
	n.byName["k7"] = n.shards[0]
	r := NewReader(Filter{Key: "k7"})
	before := r.Read(n)
	n.shards[0].values["k2"] = []int{0}
	n.term++ // the shard points to its node, which the key does not select
	if got := fmt.Sprint(Diff(before, r.Read(n))); got != "[shards[A].values[k2]: [7] -> [0]]" {
		t.Errorf("got %s", got)
	}
	delete(n.byName, "k7")
	if got := r.Read(n); len(got) > 0 {
		t.Errorf("a deleted key selects:\n%s", text(got))
	}
	n.extra = map[string]*node{"k7": n}
	if got := text(r.Read(n)); got != "extra[k7] = -> \n" {
		t.Errorf("a pointer to the root selects:\n%s", got)
	}
}
