package cmd

import (
	"strings"
	"testing"

	"faultlab/labs"
	"faultlab/labs/testdata/register"
)

func TestOnlyARunOfBuiltInNodesSuggestsContainers(t *testing.T) {
	for _, program := range [][]string{nil, {"node.wasm"}} {
		p, err := resolveNodes(register.Lab(), labs.Options{On: "sim", Program: program})
		if err != nil || strings.Contains(p.about(), "--on docker") != (program == nil) {
			t.Errorf("with the program %q, the first line is %q: %v", program, p.about(), err)
		}
	}
}
