package multicloud

import (
	"testing"

	"faultlab/nodes/nodestest"
	"faultlab/nodes/wire"
)

func TestScripts(t *testing.T) {
	system := System()
	system.Bodies = append(system.Bodies, wire.Error{})
	nodestest.Run(t, system, "testdata")
}
