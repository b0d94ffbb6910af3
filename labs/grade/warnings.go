package grade

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// A Warning describes points that no submission can earn, because their task cannot judge their guarantee.
type Warning struct {
	Task     string
	ID, Name string // of the guarantee
	Points   int
	Cause    string
	Fix      string // what to change in the assignment
}

// Runtimes lets [Assignment.Warnings] find out which faults a submission would get, without a submission.
type Runtimes struct {
	Simulate func(nodes.Spec) (labs.Cluster, error) // starts a system's own nodes in the simulator
}

// sampledSeeds is the number of seeds that stand in for the secret seeds of a task.
const sampledSeeds = 32

// Warnings returns the entries of the assignment whose points cannot be earned. The assignment must fit the lab. No
// submission runs, so Warnings misses a guarantee for which the workload happens to send too few suitable requests.
func (a *Assignment) Warnings(lab labs.Lab, r Runtimes) (all []Warning) {
	canStarve := !slices.ContainsFunc(a.Build, Build.mayBeWebAssembly)
	for i := range a.Tasks {
		// Unlike the programs, the idle nodes of a rehearsal cannot be starved.
		if t := &a.Tasks[i]; !t.starves() || !canStarve {
			all = append(all, rehearsal{lab, t, r}.warnings()...)
		}
	}
	for i, t := range a.Search.Tasks() {
		variant := rehearsal{lab, &t, r}
		t.dropUnsupported(lab, variant.options(1))
		_, skipped, err := labs.Plan(lab, variant.options(1))
		why, _ := optionsError(err)
		why = cmp.Or(why, strings.Join(skipped, "; "))
		if why != "" && !(t.starves() && canStarve) {
			e := a.Search.blank(searchTask, "", nil).Earned[0]
			all = append(all, Warning{
				Task: searchTask, ID: e.ID, Name: e.Name, Points: e.Most,
				Cause: fmt.Sprintf("the faults of variant %d cannot be injected: %s", i+1, why),
				Fix:   "change the variant's faults or its preset",
			})
		}
	}
	return all
}

// mayBeWebAssembly reports whether the build mentions WebAssembly, or takes a prebuilt binary (no extension, or .bin).
func (b Build) mayBeWebAssembly() bool {
	words := slices.Concat(b.Program[:1], b.Run, slices.Collect(maps.Values(b.Env)))
	if slices.ContainsFunc(words, func(w string) bool { return strings.Contains(strings.ToLower(w), "wasm") }) {
		return true
	}
	isScript := func(word string) bool { return filepath.Ext(word) != "" && filepath.Ext(word) != ".bin" }
	return len(b.Run) == 0 && !slices.ContainsFunc(b.Program, isScript)
}

func (b Build) runsLab() bool { return len(b.Run) > 0 && filepath.Base(b.Run[0]) == "lab" }

// starves reports whether the task has the fault starve.
func (t *Task) starves() bool {
	const kind = "starve"
	return slices.ContainsFunc(t.Faults, func(f nemesis.Fault) bool { return f.Kind == kind }) ||
		slices.ContainsFunc(t.Nemesis, func(spec string) bool { return strings.Contains(spec, kind) })
}

// A rehearsal plays the fault schedules of a task in the simulator, without a submission.
type rehearsal struct {
	lab  labs.Lab
	task *Task
	Runtimes
}

// An obstacle describes why a run cannot judge a guarantee, and how to fix that.
type obstacle struct{ cause, fix string }

// warnings returns the warnings for the task. It applies the rule of [Grader.score]: a guarantee earns points only if
// enough runs judge it.
func (r rehearsal) warnings() (all []Warning) {
	topology, _ := r.lab.Topology(r.task.Nodes)
	var scored []labs.Guarantee
	points := map[string]int{}
	for _, p := range r.task.Points {
		points[p.Name] = p.Most
	}
	for _, g := range r.lab.Promises(topology, r.task.demands()) {
		if points[g.ID] > 0 {
			scored = append(scored, g)
		}
	}
	seeds := r.task.Seeds
	blocked, first := map[string]int{}, map[string]obstacle{} // by the id of a guarantee
	needingFaults := sync.OnceValue(r.needingFaults)
	try := func(seed uint64, of []labs.Guarantee) map[string]obstacle {
		found := r.obstacles(topology, seed, of, needingFaults)
		for id, o := range found {
			first[id] = cmp.Or(first[id], o)
		}
		return found
	}
	for _, seed := range seeds.Public {
		for id := range try(seed, scored) {
			blocked[id]++
		}
	}
	if seeds.Secret > 0 {
		never := slices.Clone(scored)
		for _, seed := range seeds.others(sampledSeeds) {
			if len(never) == 0 {
				break
			}
			found := try(seed, never)
			never = slices.DeleteFunc(never, func(g labs.Guarantee) bool { return found[g.ID] == obstacle{} })
		}
		for _, g := range never {
			blocked[g.ID] += seeds.Secret
		}
	}
	total := len(seeds.Public) + seeds.Secret
	for _, g := range scored {
		n, o := blocked[g.ID], first[g.ID]
		if total-n >= r.task.quorum(total) {
			continue
		}
		if n < total {
			o.cause = fmt.Sprintf("%d runs must judge the guarantee, and %d of %d cannot: %s",
				r.task.quorum(total), n, total, o.cause)
		}
		all = append(all, Warning{Task: r.task.Name, ID: g.ID, Name: g.Name, Points: points[g.ID], Cause: o.cause, Fix: o.fix})
	}
	return all
}

func (r rehearsal) options(seed uint64) labs.Options {
	o := r.task.options(r.lab, seed)
	o.Program, o.On, o.Start = []string{"submission"}, "sim", r.startIdle
	return o
}

// obstacles returns, by id, why the run with this seed cannot judge some of the guarantees.
func (r rehearsal) obstacles(topology nodes.Topology, seed uint64, of []labs.Guarantee, needingFaults func() []string) map[string]obstacle {
	found := map[string]obstacle{}
	o := r.options(seed)
	schedule, _, err := labs.Plan(r.lab, o)
	if why, ofTask := optionsError(err); ofTask {
		refusal := obstacle{"the task's faults cannot be injected: " + why, "change the task's faults or its time"}
		for _, g := range of {
			found[g.ID] = refusal
		}
	}
	if err != nil {
		return found
	}
	if r.lab.Ground != nil {
		schedule = schedule.Linked(r.lab.Ground(topology))
	}

	// With checkers that always pass, the engine skips exactly the guarantees that the runtime or the schedule rules out.
	passing := slices.Clone(of)
	for i := range passing {
		passing[i].Checker = alwaysPasses
	}
	run := &labs.Run{Options: o, Edition: r.lab.Edition, Topology: topology, Schedule: schedule, History: &history.History{}}
	run.Judge(labs.Lab{Ground: r.lab.Ground, Guarantees: func(nodes.Topology) []labs.Guarantee { return passing }})
	var ideal *history.History
	for i, g := range of {
		if j := run.Judged[i]; j.Verdict == history.NotJudged {
			found[g.ID] = obstacle{j.Reason, fixFor(g)}
			continue
		}
		c, timed := lenient(g.Checker)
		if !timed {
			if len(schedule) == 0 && slices.Contains(needingFaults(), g.ID) {
				found[g.ID] = obstacle{"the guarantee is about faults, and the task has none", fixFor(g)}
			}
			continue
		}
		if ideal == nil {
			if ideal = r.idealHistory(o, schedule); ideal == nil {
				continue
			}
		}
		if result := c.Check(ideal); result.Verdict == history.NotJudged || result.Chance {
			fix := "give the task the faults that " + g.ID + " " + g.Name + " is about, or raise its time or calm"
			found[g.ID] = obstacle{result.Reason, fix}
		}
	}
	return found
}

// fixFor returns advice on how to change the assignment so that the guarantee is no longer skipped.
func fixFor(g labs.Guarantee) string {
	if g.Inside {
		return "give the points to a guarantee that clients can observe"
	}
	return "change the task's faults, or move " + g.ID + " " + g.Name + " to another task"
}
