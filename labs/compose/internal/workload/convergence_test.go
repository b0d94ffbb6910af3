package workload

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

// byDefault returns a simulated trial without Config.EveryNode.
func byDefault(name string, b behavior) trial {
	return trial{workload: name, behavior: b, config: Config{Converges: true, Simulated: true}, options: labs.Options{Seed: 1, Rate: 30}}
}

func TestCorrectReplicasConvergeByDefault(t *testing.T) {
	for _, name := range []string{"lin-kv", "set", "counter", "bank", "txn-list-append", "txn-rw-register", "log", "watch"} {
		tr := byDefault(name, correct())
		tr.options.Nemesis, tr.config.Backends = []string{"partition", "kill", "pause"}, 3
		run := tr.run(t)
		expectPass(t, run)
		expect(t, run, "A1", history.Pass, "3 nodes")
	}
}

func TestConvergenceVerdicts(t *testing.T) {
	always := onN3(time.Hour)
	for name, c := range map[string]struct {
		system replicaSet
		want   history.Verdict
		text   string
	}{
		"never replicates":          {replicaSet{lags: always}, history.Fail, "on n3 lacked"},
		"skips writes":              {replicaSet{skipsAt: 5 * time.Second}, history.Fail, "on n3 lacked"},
		"stays down":                {replicaSet{fails: replies(always, connectionRefused)}, history.Undetermined, "n3 did not answer"},
		"lags within the horizon":   {replicaSet{lags: onN3(3 * time.Minute)}, history.Pass, "3 nodes"},
		"restarts late":             {replicaSet{fails: replies(onN3(40*time.Second), connectionRefused)}, history.Pass, "3 nodes"},
		"only the leader has reads": {replicaSet{leaderReads: true}, history.NotJudged, onlyOneReader},
	} {
		t.Run(name, func(t *testing.T) {
			for _, workload := range []string{"set", "counter"} {
				run := byDefault(workload, c.system.behavior()).run(t)
				expect(t, run, "A1", c.want, c.text)
				if passed := run.Verdict == history.Pass; passed != (c.want == history.Pass || c.want == history.NotJudged) {
					t.Errorf("%s: the run's verdict is %s: %s", workload, run.Verdict, run.Reason)
				}
			}
		})
	}
}

func TestConvergenceCanBeTurnedOff(t *testing.T) {
	tr := byDefault("set", replicaSet{lags: onN3(time.Hour)}.behavior())
	tr.config.Converges = false
	expectPass(t, tr.run(t))
}

func TestStaleReplicaBehindAProxyFails(t *testing.T) {
	replicas, turns := replicaSet{lags: onN3(time.Hour)}.behavior(), map[nodes.ID]int{}
	tr := byDefault("set", func(c testCall) any {
		turns[c.node]++
		c.node = []nodes.ID{"n1", "n2", "n3"}[turns[c.node]%3]
		return replicas(c)
	})
	tr.config.Backends = 3
	expect(t, tr.run(t), "A1", history.Fail, "acknowledged writes")
}

func TestStaleReplicaBehindAProxyOfConnectionsFails(t *testing.T) {
	for until, want := range map[time.Duration]history.Verdict{time.Hour: history.Fail, time.Minute: history.Pass} {
		replicas := replicaSet{lags: onN3(until)}.behavior()
		tr := byDefault("set", func(c testCall) any {
			c.node = "n1"
			if strings.HasPrefix(string(c.client), "c6:") {
				c.node = "n3"
			}
			return replicas(c)
		})
		tr.config.Backends = 2
		run := tr.run(t)
		expect(t, run, "A1", want, "")
		expect(t, run, "W1", history.Pass, "")
	}
}

func TestReplicasBehindAWeightedProxy(t *testing.T) {
	timeouts := func(c testCall) bool { return c.now > 5*time.Second && c.now < 6*time.Second } // clients get new identities
	for name, c := range map[string]struct {
		system replicaSet
		want   history.Verdict
	}{
		"one lags briefly": {replicaSet{lags: onN3(healed + 4*time.Second), fails: replies(timeouts, noReply{})}, history.Pass},
		"one is stale":     {replicaSet{lags: onN3(time.Hour)}, history.Fail},
		"one hangs": {replicaSet{fails: replies(func(c testCall) bool {
			return onN3(time.Hour)(c) && !c.writes
		}, noReply{})}, history.Undetermined},
	} {
		t.Run(name, func(t *testing.T) {
			replicas, random := c.system.behavior(), rand.New(rand.NewPCG(1, 2))
			tr := byDefault("counter", func(call testCall) any {
				call.node = "n1"
				if random.IntN(8) == 0 {
					call.node = "n3"
				}
				return replicas(call)
			})
			tr.config.Backends = 3
			expect(t, tr.run(t), "A1", c.want, "")
		})
	}
}

func TestNodesThatForwardReadsToAStalePeerFail(t *testing.T) {
	replicas, turn := replicaSet{lags: onN3(time.Hour)}.behavior(), 0
	run := byDefault("set", func(c testCall) any {
		turn++
		if c.node == "n3" && turn%7 == 0 && c.now > 2*healed {
			c.node = "n1"
		}
		return replicas(c)
	}).run(t)
	if run.Verdict == history.Pass {
		t.Error("the run passes as soon as the replies agree by chance")
	}
}

func TestExemptServicesAndConvergence(t *testing.T) {
	stale := func(c testCall) bool { return c.node != "n1" && c.now > 5*time.Second }
	for name, c := range map[string]struct {
		lags  func(testCall) bool
		wiped string
		want  history.Verdict
	}{
		"the stale node":         {onN3(time.Hour), "n3", history.Pass},
		"a service behind it":    {onN3(time.Hour), "db", history.NotJudged},
		"another node":           {onN3(time.Hour), "n2", history.Fail},
		"the only complete node": {stale, "n1", history.Undetermined},
	} {
		t.Run(name, func(t *testing.T) {
			tr := byDefault("set", replicaSet{lags: c.lags}.behavior())
			run := tr.run(t)
			run.History = new(*run.History)
			run.History.Members = append(run.History.Members, history.Member{ID: "db"})
			run.History.Windows = []history.Window{{Kind: "wipe", Took: true, Nodes: []string{c.wiped}}}
			run.Judge(tr.lab(t))
			expect(t, run, "A1", c.want, "")
		})
	}
}

func TestReplicasOfASetMayDifferInTheirDuplicates(t *testing.T) {
	system := correct()
	expectPass(t, byDefault("set", func(c testCall) any {
		reply := system(c)
		if values, isRead := reply.([]int64); isRead && c.node == "n3" {
			return slices.Concat(values, values)
		}
		return reply
	}).run(t))
}

func TestLostWritesAreNotAlsoADisagreement(t *testing.T) {
	stores := map[nodes.ID]behavior{"n1": correct(), "n2": correct(), "n3": correct()}
	run := byDefault("set", func(c testCall) any { return stores[c.node](c) }).run(t)
	expect(t, run, "W1", history.Fail, "")
	expect(t, run, "A1", history.NotJudged, leftToW1)
}

func TestFeedThatStopsOnOneNodeFails(t *testing.T) {
	for until, want := range map[time.Duration]history.Verdict{time.Hour: history.Fail, time.Minute: history.Pass} {
		system := correct()
		expect(t, byDefault("watch", func(c testCall) any {
			if onN3(until)(c) && strings.HasSuffix(c.function, " watch") {
				return []any{}
			}
			return system(c)
		}).run(t), "A1", want, "")
	}
}
