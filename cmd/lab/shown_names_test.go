package main

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/cmd"
	"faultlab/labs"
	"faultlab/labs/compose/composetest"
	"faultlab/labs/labstest"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/process"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

// This file uses each Go name that the manual shows only in prose, with its type. The Example tests and the tutorial's
// test compile the other names. A compile error here means that a change breaks users' programs: see
// docs/develop/compatibility.md. The functions never run.

// has compiles only if its arguments are assignable to T.
func has[T any](...T) {}

type startFunc = func(nodes.Spec) (labs.Cluster, error)

func _(r history.Result, h history.History, w history.Window) {
	has[history.Result](history.Scarce("%s", history.Seconds(time.Second)), history.Skipped("%d", 1), r.As("lost"), r.Or(r))
	has[func(from, to, delay time.Duration) history.Result](r.Late)
	has[bool](r.Doubt, w.Felt().Took)
	has[map[string]int](r.Exempt)
	has[[]history.Stall](h.Stalls)
	has[time.Duration](w.Start, w.Struck, w.Healing, w.End, w.EffectEnd())
	has[history.Window](w.Surely())
	_ = linear.Model[int]{Binds: func(in, out any) (a, b []string) { return }}
}

func _(env nodes.Env) {
	knob := nodes.IntKnob("name", 2, 1, 3, "about")
	knob.Fixed = true
	knobs := []nodes.Knob{knob, nodes.DurationKnob("name", time.Minute, time.Second, time.Hour, "about")}
	has[int](knob.Int(env.Topology()))
	has[*rand.Rand](env.Rand())
	_ = nodes.System{Knobs: knobs, Bugs: []nodes.Bug{{Set: "name=1"}}}
	_ = replicated.Design{
		Knobs:           knobs,
		Requests:        []any{},
		DetectsLostDisk: true,
		Describe:        func(any) nodes.Description { return nodes.Description{} },
		Beside:          func(string, *replicated.Node) nodes.Node { return nil },
		Validate:        func(*replicated.Node, nodes.Topology, any) any { return nil },
	}
}

// Users implement these interfaces, so the interfaces must not gain a method.
func _(
	codec interface {
		Encode([]any) []byte
		Decode([]byte) []any
	},
	saver interface {
		Save([]replicated.Session) []byte
		Load(nodes.Env, []byte) []replicated.Session
	},
	cluster interface {
		Now() time.Duration
		After(time.Duration, func())
		Call(nodes.Member, nodes.ID, any, time.Duration, func(any, bool))
		Run(time.Duration) error
		Close() error
	},
	observer interface {
		Event(time.Duration, nodes.ID, any)
		Reached(nodes.ID, string)
		Log(time.Duration, nodes.ID, string)
	},
	tracer interface {
		Record(nodes.Action) nodes.ActionID
	},
) {
	_ = replicated.Design{Entries: codec}
	has[replicated.Saver](saver)
	has[labs.Cluster](cluster)
	has[nodes.Observer](observer)
	has[nodes.Tracer](tracer)
}

func _(g labs.Guarantee, crew labs.Crew, facts *labs.Facts[int]) {
	_ = labs.Lab{
		Replies: labs.ReplyRules{}, Gaps: labs.Gaps{}, Help: labs.Help{}, Display: labs.Display{},
		Edition:    1,
		Scale:      nemesis.Scale{Outage: time.Hour, Offset: time.Hour},
		Protocol:   []labs.Endpoint{{Request: 1, Replies: []any{1}}},
		Operations: []labs.Operation{{Takes: time.Minute}},
		Refusal:    func(any, wire.Error) history.Outcome { return history.OK },
		Resolve:    crew.Resolve,
		Audits: []labs.Audit{{
			ID: "B4", Name: "name", Statement: "statement",
			Check: func(*labs.Run, []labs.Disk) history.Result { return history.Result{} },
		}},
	}
	_ = labs.Guarantee{Assumptions: []history.Assumption{}, WholeRun: true, Tier: labs.Tier(0), Basic: true, Since: 1}
	has[labs.Class](g.Class, labs.ClassSafety, labs.ClassLiveness, labs.ClassBudget)
	has[func(*history.History) history.Result](g.Judge)
	_ = labs.Crew{Role: "server", Has: func(nodes.ID) bool { return true }}
	has[func(nodes.Topology, []replicated.Group, int) nemesis.Ground](crew.Ground)
	has[func(*history.History) int](facts.Of)
	has[checker.Checker](facts.Judge(func(int) history.Result { return history.Result{} }))
	_ = labs.Options{Real: true}
	has[func(context.Context, labs.Lab, labs.Options, time.Duration, func(*labs.Run) (string, error), func(labs.Line)) (
		*labs.Set, error)](labs.DoFor)
	has[func(...labs.Lab) int](cmd.Main)
	has[int](cmd.Held, cmd.Failed, cmd.Unknown, cmd.Cannot, cmd.Usage, cmd.Internal)
}

func _(trial labstest.Trial, kind nemesis.Kind) {
	has[func(*testing.F)](trial.Requests)
	has[func(*testing.T, startFunc, []nemesis.Kind, ...string)](labstest.Faults)
	has[func(*testing.T, startFunc)](labstest.Misuse, labstest.Meet)
	has[[]nemesis.Kind](nemesis.Kinds)
	has[func(string) []string](nemesis.KindsOf)
	has[bool](kind.OnlyGo)
	has[func(nemesis.Fault) nemesis.Loss](kind.Takes)
	has[func(nemesis.Ground, nemesis.Fault) []nodes.Link](kind.Links)
	has[func(context.Context, nemesis.Target, nemesis.Schedule, time.Duration, func(int, nemesis.Window)) *nemesis.Player](
		nemesis.Play)
	has[func(nodes.Spec) (*process.Cluster, error)](process.Start)
	has[func(nodes.Spec) (*docker.Cluster, error)](docker.Start)
	has[*docker.Compose]()
}

func _(c *composetest.Cluster, call *composetest.Call) {
	has[func(testing.TB, map[string]string, *composetest.Options) *composetest.Cluster](composetest.Adopt)
	has[func(testing.TB, string, *composetest.SimulateOptions)](composetest.Simulate)
	has[func()](c.Inject("kill"), c.Heal, call.Failed, call.Unknown)
	has[func(any)](call.OK)
	has[func(string, checker.Question)](c.CheckWith)
	_ = composetest.Op{Args: map[string]any{}}
}
