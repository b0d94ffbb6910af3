package compose

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
	"faultlab/labs/compose/internal/workload"
	"faultlab/nodes"
)

// sentArguments runs the generator of a workload, and returns the arguments of its requests by function.
func sentArguments(w workload.Workload) map[string][]json.RawMessage {
	const balances = "[100,100,100,100,100]" // the bank transfers nothing until it has read them
	config := workload.Config{Nodes: []nodes.ID{"a"}}
	for _, f := range stubs(w) {
		config.Defined = append(config.Defined, f.Name)
		if f.kind != "" {
			config.Declared = append(config.Declared, client.Declaration{Name: f.Name, Kind: f.kind})
		}
	}
	random := rand.New(rand.NewPCG(1, 2))
	generator, sent, h := w.New(config, random), map[string][]json.RawMessage{}, &history.History{}
	for turn := range 2000 {
		now := time.Duration(turn) * 20 * time.Millisecond
		c := &labs.Client{ID: nodes.ID(fmt.Sprint("c", turn%4)), Rand: random, Now: now}
		request, ok := generator.Next(c, history.Safety)
		if !ok {
			continue
		}
		function, args := w.Request(request.Body)
		sent[function] = append(sent[function], args)
		op := history.Op{Index: len(h.Ops), Node: "a", In: request.Body, Call: now, Return: now + 1, Phase: history.Safety}
		op.Outcome = history.Failed
		// The reply is the first of these values that the workload accepts. An id is a number or a string.
		for _, value := range []string{fmt.Sprintf([]string{`%d`, `"%d"`}[random.IntN(2)], turn+1), "true", balances, "[]"} {
			if reply, err := w.Reply(request.Body, json.RawMessage(value)); err == nil {
				op.Outcome, op.Out = history.OK, reply
				break
			}
		}
		h.Ops = append(h.Ops, op)
		generator.Done(c, &op)
	}
	var lab labs.Lab
	w.Complete(&lab, config)
	for _, f := range config.Declared {
		if f.Kind != client.Operation {
			sent[f.Name] = append(sent[f.Name], opsArgument(operations(&lab, h, false)))
		}
	}
	return sent
}

// checkSignature returns an error unless a skeleton has a function whose parameters accept the arguments.
func checkSignature(skeleton, function string, args json.RawMessage) error {
	declaration := regexp.MustCompile(`(?m)^(?:def|func) ` + identifier(function) +
		`(?:Op)?\((?:node: str|ctx context.Context, node string)(.*?)\)`).FindStringSubmatch(skeleton)
	if declaration == nil {
		return fmt.Errorf("the skeleton lacks %s", function)
	}
	examples := map[string]any{
		"int": 0, "str": "", "string": "", "Any": json.RawMessage{}, "any": json.RawMessage{},
		"list[list[Any]]": [][]any{}, "[][]any": [][]any{}, "list[lab.Op]": []struct{}{}, "[]Op": []struct{}{},
	}
	var values map[string]json.RawMessage
	if err := json.Unmarshal(args, &values); err != nil {
		return err
	}
	params := strings.Split(declaration[1], ", ")[1:]
	if len(params) != len(values) {
		return fmt.Errorf("%s cannot take %s", declaration[0], args)
	}
	for _, param := range params {
		name, kind, _ := strings.Cut(param, " ")
		if examples[kind] == nil {
			return fmt.Errorf("%s has the unknown type %q", declaration[0], kind)
		}
		target := reflect.New(reflect.TypeOf(examples[kind])).Interface()
		if err := json.Unmarshal(values[strings.TrimRight(name, "_:")], target); err != nil {
			return fmt.Errorf("%s cannot take %.100s: %w", declaration[0], args, err)
		}
	}
	return nil
}

func TestSkeletonsAcceptTheRequestsOfTheirWorkloads(t *testing.T) {
	custom, _ := workload.Named(workload.Custom)
	for _, w := range append(workload.All(), custom) {
		t.Run(w.Name, func(t *testing.T) {
			sent := sentArguments(w)
			for _, f := range stubs(w) {
				all := sent[f.Name]
				if len(all) == 0 {
					t.Errorf("the workload never called %s", f.Name)
				}
				for _, skeleton := range []string{string(pythonSkeleton(w)), string(goSkeleton(w))} {
					for _, args := range all[:min(len(all), 20)] {
						if err := checkSignature(skeleton, f.Name, args); err != nil {
							t.Error(err)
							break
						}
					}
				}
			}
		})
	}
}

func TestSignatureThatCannotTakeItsArgumentsIsDetected(t *testing.T) {
	for _, skeleton := range []string{
		"def release(node: str, owner: int) -> Any:",
		"def release(node: str) -> Any:",
		"def release(node: str, holder: str) -> Any:",
		"func release(ctx context.Context, node string, owner int) (any, error) {",
	} {
		if checkSignature(skeleton, "release", json.RawMessage(`{"owner":"o1"}`)) == nil {
			t.Errorf("%s was accepted", skeleton)
		}
	}
}
