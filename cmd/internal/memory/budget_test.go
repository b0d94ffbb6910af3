package memory

import (
	"testing"
	"testing/fstest"
)

func TestBudgetIsTheTightestLimit(t *testing.T) {
	const held = 1 << 10
	for name, c := range map[string]struct {
		files map[string]string
		want  budget
	}{
		"no cgroup": {nil, budget{held + 100<<10, "the machine"}},
		"v2 with a limit on the parent": {map[string]string{
			"proc/self/cgroup":               "0::/a/b\n",
			"sys/fs/cgroup/a/b/memory.max":   "max\n",
			"sys/fs/cgroup/a/memory.max":     "9000\n",
			"sys/fs/cgroup/a/memory.current": "8000\n",
			"sys/fs/cgroup/a/memory.stat":    "anon 5000\nfile 3000\ninactive_file 2000\nactive_file 500\n",
		}, budget{held + 3500, "the cgroup"}},
		"v1 in a container, which sees its cgroup at the mount point": {map[string]string{
			"proc/self/cgroup":                           "5:cpu:/x\n4:hugetlb,memory:/docker/abc\n0::/\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": "9000\n",
			"sys/fs/cgroup/memory/memory.usage_in_bytes": "8000\n",
			"sys/fs/cgroup/memory/memory.stat":           "inactive_file 1\ntotal_inactive_file 2000\n",
		}, budget{held + 3000, "the cgroup"}},
		"v1 without a limit": {map[string]string{
			"proc/self/cgroup":                           "4:memory:/\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": "9223372036854771712\n",
		}, budget{held + 100<<10, "the machine"}},
		"over the limit": {map[string]string{
			"proc/self/cgroup":             "0::/\n",
			"sys/fs/cgroup/memory.max":     "9000\n",
			"sys/fs/cgroup/memory.current": "9100\n",
		}, budget{held, "the cgroup"}},
	} {
		root := fstest.MapFS{
			"proc/self/status": {Data: []byte("Name:\tlab\nRssAnon:\t       1 kB\n")},
			"proc/meminfo":     {Data: []byte("MemTotal:       900 kB\nMemAvailable:   100 kB\n")},
		}
		for path, text := range c.files {
			root[path] = &fstest.MapFile{Data: []byte(text)}
		}
		if got := readBudget(root); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
	if got := readBudget(fstest.MapFS{}); got.bytes != 0 {
		t.Errorf("without /proc, got %+v", got)
	}
}
