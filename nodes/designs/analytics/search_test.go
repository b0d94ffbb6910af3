package analytics

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"faultlab/nodes"
)

func TestAnAuditFindsMarksNamesAndKeys(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	mark, seeds, keys := Mark(r), [3][]byte{}, map[nodes.ID][]byte{}
	for i := range seeds {
		seeds[i] = make([]byte, 32)
		fill(r, seeds[i])
		keys[nodes.ID(fmt.Sprint("a", i+1))] = newKey(seeds[i]).public
	}
	// The disk holds three valid markers, two valid names and one complete key, among near misses.
	disk := [][]byte{
		[]byte(mark), []byte("m:" + mark + mark + "m:0123456789ag"), []byte(mark[:MarkSize-1]),
		[]byte("Z/azazazaz"), []byte("/A/kqzvhwpt/"), []byte("a/kqzvhwpt [/kqzvhwpt @/kqzvhwpt A/Kqzvhwpt A/kqzvhwpT A/k{zvhwpt A/k`zvhwpt A/kqzvhwp"),
		append([]byte(secretKey), seeds[0]...), append([]byte(".."+secretKey), seeds[1][:31]...),
	}
	f, found := Scan(disk)
	if f.Marks != mark+mark+mark || !slices.Equal(f.Users, []string{"Z/azazazaz", "A/kqzvhwpt"}) || len(found) != 1 || !bytes.Equal(found[0], keys["a1"]) {
		t.Errorf("found the marks %q, the names %v and %d keys; want 3, 2 and 1", f.Marks, f.Users, len(found))
	}
	s := newRegion("", "")
	s.open().Metrics["income"] = &metric{Reports: []reports{{Sealed: Split(r, "", keys, []int{1, 2})}}}
	one, two := Found{}, Found{}
	one.open(s, secrets(disk))
	two.open(s, []key{newKey(seeds[2]), newKey(seeds[1])})
	if one.Opened != 2 || one.Read != 0 || two.Opened != 2 || two.Read != 2 {
		t.Errorf("one key opened a share of %d reports, and two keys read %d; want 2 and 2", one.Opened, two.Read)
	}
}
