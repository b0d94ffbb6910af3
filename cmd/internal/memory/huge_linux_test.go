package memory

import (
	"os"
	"strings"
	"testing"
)

func TestHeapIsMarkedForHugePagesAndStaysEmpty(t *testing.T) {
	const growth = 64 << 20
	want := bytesOf("/memory/classes/total") + growth
	if _, err := os.Stat("/sys/kernel/mm/transparent_hugepage"); err != nil || readBudget(os.DirFS("/")).bytes < 8*want {
		t.Skip("the machine has no huge pages, or too little memory")
	}
	preferHugePages(want)
	mappings, err := os.ReadFile("/proc/self/smaps")
	if err != nil {
		t.Fatal(err)
	}
	var marked uint64
	for _, mapping := range strings.Split(string(mappings), "\nSize:")[1:] {
		if strings.Contains(mapping, " hg") { // in VmFlags
			marked += field("Size:"+mapping, "Size:") << 10
		}
	}
	if live := bytesOf("/gc/heap/live"); marked < growth/2 || live > growth/2 {
		t.Errorf("%d bytes are marked, and %d are live", marked, live)
	}
}
