//go:build unix

package process_test

import (
	"testing"

	"faultlab/nodes"
)

func TestDiskSizeSumsTheFilesOfANodesFolder(t *testing.T) {
	const script = `mkdir sub; printf abc > a; printf de > sub/b; ln -s a link
i=0; while [ $i -lt $1 ]; do : > empty$i; i=$((i+1)); done
read -r line; echo '{"src":"n1","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}'
read -r line
`
	for empty, measurable := range map[string]bool{"1": true, "1000": false} {
		c, err := startScript(t, "run", script, nodes.Spec{Observer: &logged{}}, empty)
		if err != nil {
			t.Fatal(err)
		}
		const want = len("sub" + "a" + "abc" + "b" + "de" + "link" + "a" + "empty0")
		if bytes, ok := c.DiskSize("n1"); ok != measurable || ok && bytes != int64(want) {
			t.Errorf("with %s empty files: %d bytes, measured: %v", empty, bytes, ok)
		}
	}
}
