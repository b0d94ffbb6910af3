package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"faultlab/nodes"
	"faultlab/nodes/designs/analytics"
	"faultlab/nodes/designs/cdn"
	"faultlab/nodes/designs/controlplane"
	"faultlab/nodes/designs/edge"
	"faultlab/nodes/designs/graph"
	"faultlab/nodes/designs/identity"
	"faultlab/nodes/designs/lakehouse"
	"faultlab/nodes/designs/multicloud"
	"faultlab/nodes/designs/multimaster"
	"faultlab/nodes/designs/queue"
	"faultlab/nodes/designs/recommender"
	"faultlab/nodes/designs/rollout"
	"faultlab/nodes/designs/settlement"
	"faultlab/nodes/designs/training"
)

// A set of runs says which probes it never reached, so a system has to name them all.
func TestSystemDeclaresAllItsProbes(t *testing.T) {
	for folder, system := range map[string]nodes.System{"multimaster": multimaster.System(), "queue": queue.System(), "settlement": settlement.System(), "rollout": rollout.System(), "controlplane": controlplane.System(), "multicloud": multicloud.System(), "edge": edge.System(), "cdn": cdn.System(), "training": training.System(), "identity": identity.System(), "analytics": analytics.System(), "recommender": recommender.System(), "lakehouse": lakehouse.System(), "graph": graph.System()} {
		met := map[string]bool{}
		for _, dir := range []string{"designs/" + folder, "raftlog", "replicated"} {
			files, err := filepath.Glob(filepath.Join("../../nodes", dir, "*.go"))
			if err != nil || len(files) == 0 {
				t.Fatal(dir, files, err)
			}
			for _, path := range files {
				if strings.HasSuffix(path, "_test.go") {
					continue
				}
				file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
				if err != nil {
					t.Fatal(err)
				}
				ast.Inspect(file, func(n ast.Node) bool {
					call, ok := n.(*ast.CallExpr)
					if !ok || len(call.Args) != 1 {
						return true
					}
					if f, ok := call.Fun.(*ast.SelectorExpr); !ok || f.Sel.Name != "Reached" {
						return true
					}
					begin, end := around(call.Args[0])
					found := false
					for _, p := range system.Probes {
						if strings.HasPrefix(p, begin) && strings.HasSuffix(p, end) {
							met[p], found = true, true
						}
					}
					if !found {
						t.Errorf("%s: %s...%s is not in the probes.go of its package", path, begin, end)
					}
					return true
				})
			}
		}
		for _, p := range system.Probes {
			if !met[p] {
				t.Errorf("%s names %q, and no node can reach it", folder, p)
			}
		}
		if sorted := slices.Compact(slices.Sorted(slices.Values(system.Probes))); len(sorted) != len(system.Probes) {
			t.Errorf("%s names a probe twice", folder)
		}
	}
}

// around is the text with which a string begins and ends that may be put together of several.
func around(e ast.Expr) (begin, end string) {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(e.Value)
		return text, text
	case *ast.BinaryExpr:
		begin, _ = around(e.X)
		_, end = around(e.Y)
	}
	return begin, end
}
