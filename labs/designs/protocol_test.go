package designs_test

import (
	"bytes"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"faultlab/checker/history"
	"faultlab/internal/rotation"
	"faultlab/labs"
	"faultlab/labs/designs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/designs/queue"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	mm "faultlab/nodes/designs/multimaster"
	q "faultlab/nodes/designs/queue"
	"faultlab/nodes/wire"
)

func encode(t *testing.T, body any) []byte {
	t.Helper()
	text, err := wire.Must(body).Encode(body)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func parse(t *testing.T, text []byte) any {
	t.Helper()
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	return value
}

func TestEveryProtocolIsDocumentedAndItsExamplesMatchItsSchema(t *testing.T) {
	for _, design := range append(designs.Labs(), designs.Projects()[0].Internal.Stages...) {
		for _, lab := range append(design.Internal.Stages, design) {
			compiler := jsonschema.NewCompiler()
			if err := compiler.AddResource("protocol.json", parse(t, lab.ProtocolSchema())); err != nil {
				t.Fatal(lab.Name, err)
			}
			schema, err := compiler.Compile("protocol.json")
			if err != nil || len(lab.Protocol) == 0 {
				t.Fatalf("%s has %d endpoints: %v", lab.Name, len(lab.Protocol), err)
			}
			for _, e := range lab.Protocol {
				for _, body := range append([]any{e.Request}, e.Replies...) {
					if err := schema.Validate(parse(t, encode(t, body))); err != nil {
						t.Errorf("%s: the example %s does not match the schema", lab.Name, encode(t, body))
					}
				}
			}
			for line := range strings.Lines(lab.ProtocolReference()) {
				if strings.HasPrefix(line, "| `") && strings.HasSuffix(line, "|  |\n") {
					t.Errorf("%s: a field has no doc tag: %s", lab.Name, line)
				}
			}
		}
	}
}

// A tap is a simulated cluster that lets a test see and replace the reply to each request. The reply is nil after a timeout.
type tap struct {
	*sim.Cluster
	replied func(request, reply any) any
}

func (c tap) Call(from nodes.Member, to nodes.ID, body any, wait time.Duration, done func(any, bool)) {
	c.Cluster.Call(from, to, body, wait, func(reply any, ok bool) { done(c.replied(body, reply), ok) })
}

// asExternal runs a design's own nodes, and treats them as external nodes.
func asExternal(t *testing.T, lab labs.Lab, o labs.Options, replied func(s nodes.System, request, reply any) any) *labs.Run {
	t.Helper()
	o.Program = []string{"node"}
	o.Start = func(s nodes.Spec) (labs.Cluster, error) {
		s.Program = nil
		c, err := sim.Start(s)
		return tap{c, func(request, reply any) any { return replied(s.System, request, reply) }}, err
	}
	run, err := labs.Do(t.Context(), lab, o)
	if err != nil {
		t.Fatal(err)
	}
	return run
}

// everyOperation returns a plan that has each admin operation once, and the time that the plan takes.
func everyOperation(lab labs.Lab, topology nodes.Topology) (plan nemesis.Schedule, end time.Duration) {
	for _, o := range lab.Operations {
		if aims := o.Aims(topology); len(aims) > 0 {
			plan = append(plan, nemesis.Fault{Kind: o.Kind, Form: o.Name, Group: aims[0].Group, Nodes: aims[0].Nodes, At: end, For: time.Second})
			end += 1100 * time.Millisecond
		}
	}
	return plan, end
}

// With LAB_SEEDS=N, each design also has N full runs under all faults.
func TestAProtocolDeclaresEveryRequestAndReplyOfItsDesign(t *testing.T) {
	seeds, _ := strconv.Atoi(os.Getenv("LAB_SEEDS"))
	for _, lab := range designs.Labs() {
		t.Run(lab.Name, func(t *testing.T) {
			topology, err := lab.Topology(0)
			if err != nil {
				t.Fatal(err)
			}
			plan, end := everyOperation(lab, topology)
			runs := []labs.Options{{Seed: 1, Plan: plan, Time: end, Rate: lab.Defaults.Rate / 2, Calm: 8 * time.Second}}
			for seed := range uint64(seeds) {
				runs = append(runs, labs.Options{Seed: rotation.FirstSeed(seeds) + seed})
			}
			codec, replies := wire.Must(lab.System.Bodies...), 0
			for _, o := range runs {
				asExternal(t, lab, o, func(s nodes.System, request, reply any) any {
					declared := func(e labs.Endpoint) bool { return reflect.TypeOf(e.Request) == reflect.TypeOf(request) }
					if !slices.ContainsFunc(lab.Protocol, declared) {
						t.Fatalf("the protocol lacks the request %s", encode(t, request))
					}
					if text, err := codec.Encode(reply); err == nil {
						if err := s.CheckReply(request, reply, text); err != nil {
							t.Fatalf("seed %d: a node %v", o.Seed, err)
						}
						replies++
					}
					return reply
				})
			}
			if replies < 100 {
				t.Errorf("only %d replies were checked", replies)
			}
		})
	}
}

// short is a run without faults.
func short() labs.Options {
	return labs.Options{Seed: 1, Nemesis: []string{"none"}, Time: time.Second, Calm: time.Second}
}

func verdictOf(run *labs.Run, id string) history.Verdict {
	return run.Judged[slices.IndexFunc(run.Judged, func(j labs.Judged) bool { return j.ID == id })].Verdict
}

func TestAQueueNeedNotAnnounceFurtherPagesOfEffects(t *testing.T) {
	for name, c := range map[string]struct {
		page func(all, page q.Effected) q.Effected
		want history.Verdict
	}{
		"short pages": {func(_, p q.Effected) q.Effected {
			n := min(len(p.Names), 50)
			return q.Effected{Names: p.Names[:n], Counts: p.Counts[:n]}
		}, history.Pass},
		"every page starts at the first name": {func(all, p q.Effected) q.Effected {
			return q.Effected{Names: all.Names, Counts: all.Counts, More: p.More}
		}, history.Pass},
		"a lost effect": {func(_, p q.Effected) q.Effected {
			n := min(len(p.Names), 1)
			return q.Effected{Names: p.Names[n:], Counts: p.Counts[n:]}
		}, history.Fail},
	} {
		seen := map[string]q.Effected{}
		run := asExternal(t, queue.Lab(), short(), func(_ nodes.System, request, reply any) any {
			page, ok := reply.(q.Effected)
			if !ok {
				return reply
			}
			home := request.(q.Effects).Home
			seen[home] = q.Effected{Names: slices.Concat(seen[home].Names, page.Names), Counts: slices.Concat(seen[home].Counts, page.Counts)}
			return c.page(seen[home], page)
		})
		if got := verdictOf(run, "Q15"); got != c.want {
			t.Errorf("%s: Q15 is %v, want %v", name, got, c.want)
		}
	}
}

func TestRepliesThatCheckersCannotUseViolateTheProtocol(t *testing.T) {
	read := mm.Txn{Ops: []mm.Op{{F: mm.Read, Key: "k"}, {F: mm.CAS, Key: "r"}}}
	for _, c := range []struct {
		lab         labs.Lab
		request     any
		reply, want string
	}{
		{queue.Lab(), q.Send{}, `{"type":"send_ok","shard":{"range":"A/0000-3fff"},"offset":1}`, `"seq" of send_ok is required`},
		{queue.Lab(), q.Send{}, `{"type":"done"}`, "must be send_ok, refused, not_now or error"},
		{queue.Lab(), q.Effects{}, `{"type":"effected","names":["p/1"]}`, `"counts" of effected`},
		{queue.Lab(), q.Join{}, `{"type":"assigned"}`, ""},
		{multimaster.Lab(), read, `{"type":"txn_ok","results":[{}]}`, `"results" of txn_ok`},
		{multimaster.Lab(), read, `{"type":"txn_ok","results":[null,{}]}`, ""},
		{multimaster.Lab(), read, `{"type":"txn_aborted","reason":"no"}`, ""},
		{multimaster.Lab(), read, `{"type":"txn_aborted","cause":"cas","key":"r"}`, ""},
		{multimaster.Lab(), read, `{"type":"txn_aborted","cause":"cas","key":"k"}`, `"key" of txn_aborted`},
		{multimaster.Lab(), read, `{"type":"txn_aborted","cause":"busy"}`, `"cause" of txn_aborted must be one of`},
		{multimaster.Lab(), mm.Scan{Spans: []mm.Span{{}}}, `{"type":"scanned"}`, `"pages" of scanned`},
	} {
		var err error
		o := labs.Options{Program: []string{"node"}, Start: func(s nodes.Spec) (labs.Cluster, error) {
			reply, _ := wire.Must(s.System.Bodies...).Decode([]byte(c.reply))
			err = s.System.CheckReply(c.request, reply, []byte(c.reply))
			return nil, &nodes.Broken{}
		}}
		if _, err := labs.Do(t.Context(), c.lab, o); err != nil {
			t.Fatal(err)
		}
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.reply, err, c.want)
		}
	}
}
