package compose

import (
	"bytes"
	"fmt"
	"go/format"
	"go/token"
	"slices"
	"strings"

	"faultlab/labs/compose/internal/client"
	"faultlab/labs/compose/internal/workload"
)

const aboutLeader = "Optional. Return whether the node is the leader. Faults such as kill:leader need it."

// aboutSetup describes the setup function of a workload.
func aboutSetup(w workload.Workload) string {
	if w.Name == "bank" {
		return "Called for each node until it returns: create the accounts 0 to 4 with 100 each, if they are missing."
	}
	return "Optional. Called for each node until it returns: create tables here, if they are missing."
}

// A stub is a function of a new client. kind is that of its client.Declaration, or "".
type stub struct {
	workload.Function
	kind string
}

// stubs returns the functions of a workload, or examples if the client names them itself.
func stubs(w workload.Workload) (all []stub) {
	example := func(kind, name, about string) stub {
		param := workload.Param{Name: "ops", Type: workload.Ops}
		if kind == client.Operation {
			param = workload.Param{Name: "value", Type: workload.Integer}
		}
		return stub{workload.Function{Name: name, Params: []workload.Param{param}, About: about}, kind}
	}
	if w.Name == workload.Custom {
		return []stub{
			example(client.Operation, "place", "Send one request, such as an order. The value is unique."),
			example(client.Always, "none-lost", `Return whether each op with the outcome "ok" is stored.`),
			example(client.Eventually, "all-processed", `Return whether each op with the outcome "ok" took effect once.`),
		}
	}
	for _, f := range w.Functions {
		all = append(all, stub{Function: f})
	}
	return all
}

// pythonKeywords lists the Python keywords that a Starlark model could use as names of functions or parameters.
var pythonKeywords = strings.Fields("and as assert async await break class continue def del elif else except finally " +
	"for from global if import in is lambda nonlocal not or pass raise return try while with yield")

// pythonSkeleton returns a client for the user to complete.
func pythonSkeleton(w workload.Workload) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, `"""A client for lab's workload %s. node is the name of a service: connect to it with your driver.

A function that returns has succeeded. An exception means that the outcome is unknown. If an operation definitely had
no effect, raise lab.Fail, or name the exceptions with @lab.fails_on(...). With @lab.fails_if_unsent, a refused
connection is such a failure unless the operation made an earlier attempt. lab enforces the timeout.
"""

from typing import Any

import lab


@lab.per_node
def db(node: str) -> Any:
    """Return a connection. It is cached, and dropped after an exception."""
    raise NotImplementedError("connect to the node")
`, w.Name)
	for _, f := range stubs(w) {
		params := []string{"node: str"}
		for _, p := range f.Params {
			name := identifier(p.Name)
			if slices.Contains(pythonKeywords, name) || name == "node" {
				name += "_"
			}
			params = append(params, name+": "+typeNames[p.Type].python)
		}
		about := strings.NewReplacer("null", "None", "false", "False", `\`, `\\`, `"""`, `'''`).Replace(functionComment(f.Function))
		b.WriteString("\n\n")
		if f.kind != "" {
			fmt.Fprintf(&b, "@lab.%s\n", f.kind)
		}
		fmt.Fprintf(&b, "def %s(%s) -> Any:\n    \"\"\"%s\"\"\"\n    raise NotImplementedError\n",
			identifier(f.Name), strings.Join(params, ", "), wrapComment(about, "\n    "))
	}
	fmt.Fprintf(&b, "\n\n# def setup(node: str) -> None:\n#     \"\"\"%s\"\"\"\n", aboutSetup(w))
	fmt.Fprintf(&b, "\n\n# def leader(node: str) -> bool:\n#     \"\"\"%s\"\"\"\n", aboutLeader)
	return b.Bytes()
}

// goSkeleton returns a client for the user to complete.
func goSkeleton(w workload.Workload) []byte {
	var entries, functions bytes.Buffer
	for _, f := range stubs(w) {
		name := identifier(f.Name)
		if token.IsKeyword(name) || slices.Contains([]string{"append", "main", "init", "close", "copy", "delete"}, name) {
			name += "Op"
		}
		params := []string{"ctx context.Context", "node string"}
		for _, p := range f.Params {
			param := identifier(p.Name)
			if token.IsKeyword(param) || param == "node" || param == "ctx" {
				param += "_"
			}
			params = append(params, param+" "+typeNames[p.Type].golang)
		}
		entry := name
		if f.kind != "" {
			entry = strings.ToUpper(f.kind[:1]) + f.kind[1:] + "(" + name + ")"
		}
		fmt.Fprintf(&entries, "\t\t%q: %s,\n", f.Name, entry)
		fmt.Fprintf(&functions, "\n// %s\nfunc %s(%s) (any, error) {\n\tpanic(%q)\n}\n",
			wrapComment(strings.ReplaceAll(functionComment(f.Function), "null", "nil"), "\n// "), name, strings.Join(params, ", "),
			f.Name+" is not written yet")
	}
	text := fmt.Appendf(nil, `// This is a client for lab's workload %s.
// node is the name of a service: connect to it with your driver.
//
// A function that returns no error has succeeded. An error means that the outcome is unknown. If an operation
// definitely had no effect, return Fail(err). FailIfUnsent(err) does that for a refused first attempt.
// PerNode in lab.go caches a connection for each node.
package main

import "context"

func main() {
	Serve(Functions{
%s
		// %s
		// "setup": func(ctx context.Context, node string) error { ... },

		// %s
		// "leader": func(ctx context.Context, node string) (bool, error) { ... },
	})
}
%s`, w.Name, &entries, aboutSetup(w), aboutLeader, &functions)
	if formatted, err := format.Source(text); err == nil {
		return formatted
	}
	return text
}

// typeNames has the name of each type of parameter in each language.
var typeNames = map[workload.Type]struct{ python, golang string }{
	workload.Any:     {"Any", "any"},
	workload.Integer: {"int", "int"},
	workload.Text:    {"str", "string"},
	workload.Steps:   {"list[list[Any]]", "[][]any"},
	workload.Ops:     {"list[lab.Op]", "[]Op"},
}

func identifier(name string) string { return strings.ReplaceAll(name, "-", "_") }

// functionComment returns the comment of a function, which ends with a period.
func functionComment(f workload.Function) string {
	about := strings.TrimSuffix(f.About, ".") + "."
	if f.Optional {
		about += " Optional: delete it if the system has no such operation."
	}
	return about
}

// wrapComment breaks a comment into lines with a separator.
func wrapComment(text, separator string) string {
	const width = 100
	var lines []string
	for word := range strings.FieldsSeq(text) {
		if last := len(lines) - 1; last >= 0 && len(lines[last])+len(word) < width {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return strings.Join(lines, separator)
}
