package analytics

import (
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	a "faultlab/nodes/designs/analytics"
)

func TestDisksAreAudited(t *testing.T) {
	w := newWorld()
	mark := w.Ops[0].In.(a.Events).Events[0].Mark
	key := func(b string) string { return "secret key: " + strings.Repeat(b, 32) }
	disk := func(node nodes.ID, text ...string) labs.Disk {
		return labs.Disk{Node: node, Logs: []nodes.StoredLog{{Name: "A", Snapshot: []byte(text[0]), Records: [][]byte{[]byte(strings.Join(text[1:], " "))}}}}
	}
	for _, x := range []struct {
		what  string
		disks []labs.Disk
		want  history.Verdict
	}{
		{"all at home", []labs.Disk{disk("a1", key("1"), mark), disk("b1", key("2"), "X/abcdefgh m:of nothing much")}, history.Pass},
		{"a name", []labs.Disk{disk("a1", key("1"), mark, name("A", 3, false))}, history.Fail},
		{"an event elsewhere", []labs.Disk{disk("a1", key("1"), mark), disk("b1", key("2"), mark)}, history.Fail},
		{"a key on two disks", []labs.Disk{disk("a1", key("1"), mark), disk("a2", key("2"), key("1"))}, history.Fail},
		{"nothing", []labs.Disk{disk("a1", "", "")}, history.Undetermined},
	} {
		if r := audit(&labs.Run{History: w.History}, x.disks); r.Verdict != x.want {
			t.Errorf("%s: got the unexpected verdict %v: %s", x.what, r.Verdict, r.Reason)
		}
	}
}
