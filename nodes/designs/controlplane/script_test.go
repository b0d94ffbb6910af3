package controlplane

import (
	"testing"

	"faultlab/nodes/nodestest"
)

func TestScripts(t *testing.T) { nodestest.Run(t, System(), "testdata") }
