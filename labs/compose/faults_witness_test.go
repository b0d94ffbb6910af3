//go:build linux && (amd64 || arm64)

package compose

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"slices"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/labstest"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// These tests run labstest.Faults on the services of testdata/witness.

func TestClientObservesEachFaultOfSimulatedServices(t *testing.T) {
	labstest.Faults(t, startWitnesses(t, Options{Simulated: true}), serviceKinds())
}

func TestComposeClientObservesEachFault(t *testing.T) {
	if os.Getenv("LAB_DOCKER") != "1" {
		t.Skip("SKIPPED: LAB_DOCKER is not 1: make test-docker")
	}
	labstest.Faults(t, startWitnesses(t, Options{}), serviceKinds(), "clock") // Go bypasses libfaketime
}

// serviceKinds omits the faults that TCP hides, and the corruption of stored data, which labstest checks by the
// contract of log disks.
func serviceKinds() (kinds []nemesis.Kind) {
	for _, k := range nemesis.Kinds {
		if k.Name == "disk" {
			k.Forms = slices.DeleteFunc(slices.Clone(k.Forms), func(form string) bool { return nodes.DamageForm(form).Stored() })
		}
		if !slices.Contains([]string{"reorder", "duplicate", "corrupt"}, k.Name) {
			kinds = append(kinds, k)
		}
	}
	return kinds
}

func startWitnesses(t *testing.T, o Options) func(nodes.Spec) (labs.Cluster, error) {
	s, err := Load(t.Context(), []string{"testdata/witness"}, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return func(spec nodes.Spec) (labs.Cluster, error) {
		c, err := s.Start(context.Background(), spec)
		if err != nil {
			return nil, err
		}
		s.workload.Request, s.workload.Reply = witnessRequest, witnessReply
		calls := &witnessCalls{c, map[nodes.ID]bool{}}
		if o.Simulated {
			return simulatedWitnesses{c.(*simulated), calls}, nil
		}
		return realWitnesses{c.(*cluster), calls}, nil
	}
}

func witnessRequest(body any) (string, json.RawMessage) {
	text, _ := json.Marshal(map[string]any{"Type": reflect.TypeOf(body).Name(), "Body": body})
	return "add", fmt.Appendf(nil, `{"value":%q}`, text)
}

func witnessReply(request any, value json.RawMessage) (any, error) {
	name, bodies := "yes", labstest.System().Bodies
	if reflect.TypeOf(request).Name() == "read" {
		name = "told"
	}
	i := slices.IndexFunc(bodies, func(body any) bool { return reflect.TypeOf(body).Name() == name })
	reply := reflect.New(reflect.TypeOf(bodies[i]))
	var text string
	if err := json.Unmarshal(value, &text); err != nil {
		return nil, err
	}
	err := json.Unmarshal([]byte(text), reply.Interface())
	return reply.Elem().Interface(), err
}

// witnessCalls gives each concurrent request a client of its own, and treats an error as a missing reply.
type witnessCalls struct {
	cluster labs.Cluster
	busy    map[nodes.ID]bool
}

func (w *witnessCalls) call(from nodes.Member, to nodes.ID, body any, wait time.Duration, done func(any, bool)) {
	if reflect.TypeOf(body).Name() != "ask" { // the timeouts of other requests must not end this client's connections
		from.ID = "writer"
	}
	for i := 1; w.busy[from.ID]; i++ {
		from.ID = nodes.ID(fmt.Sprint("x", i))
	}
	w.busy[from.ID] = true
	w.cluster.Call(from, to, body, wait, func(reply any, ok bool) {
		delete(w.busy, from.ID)
		if _, failed := reply.(wire.Error); failed {
			reply, ok = nil, false
		}
		done(reply, ok)
	})
}

type simulatedWitnesses struct {
	*simulated
	calls *witnessCalls
}

func (w simulatedWitnesses) Call(from nodes.Member, to nodes.ID, body any, wait time.Duration, done func(any, bool)) {
	w.calls.call(from, to, body, wait, done)
}

type realWitnesses struct {
	*cluster
	calls *witnessCalls
}

func (w realWitnesses) Call(from nodes.Member, to nodes.ID, body any, wait time.Duration, done func(any, bool)) {
	w.calls.call(from, to, body, wait, done)
}
