package settlement

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
)

// available returns the guarantees and checks of availability and recovery.
func (j *judge) available() []labs.Guarantee {
	oneDown := standard.OneNodeDown(j.topology, j.requests("payments and linearizable reads", strict, 0))
	oneDown.Exercised, oneDown.Least = downsOne, time.Second
	oneDown.Statement = fmt.Sprintf("Starting %s after one node crashes, pauses or is cut off, 99%% of %s are answered, "+
		"and no outage exceeds 2 s.", judging.Limit(j.failover()), oneDown.Requests.Name)
	oneDown.Settle = j.failover()

	groups := j.layout.groups()
	vacant := func(h *history.History) []string { return labs.Vacant(h, standard.Voters(groups)) }
	cleansUp := standard.CleansUp("every replica votes again, and has all entries that other replicas have.", vacant, lacking)
	recovery := standard.Recovery{
		Requests: oneDown.Requests, Pairs: j.pairs, Each: account, Kind: progressKind,
	}
	recovers := recovery.Guarantee()
	recovers.Statement += j.mustPost()
	recovers.AfterLoss = true
	recovers.Checker = j.facts.Judge(func(f *facts) history.Result {
		if j.layout.hasService(judging.LostNodes(f.h)) {
			return judging.NotAfterLoss("a service")
		}
		r := recovery
		r.Requests = j.countingWork(f, r.Requests)
		return r.Check(f.h)
	})
	progress := j.progress().Guarantee()
	progress.Since = progressEdition

	return []labs.Guarantee{
		j.posting(oneDown), j.posting(j.withoutCloud()), j.insideCutCloud().Guarantee(),
		j.readsInsideCutCloud().Guarantee(), j.completing(j.withoutFX()), j.completing(j.withoutCompliance()),
		j.posting(j.whileClosing()), progress, recovers, cleansUp, standard.GroupsCommit(groups),
	}
}

// failover returns the time in which every shard has a leader again. The last of six replicas campaigns after three
// election timeouts.
func (j *judge) failover() time.Duration {
	return max(judging.Failover(j.topology), judging.Elections(j.topology, 3*j.tuning.Election+900*time.Millisecond))
}

// cloudFailover is like failover, for the loss of a whole cloud. All four remaining replicas must then vote.
func (j *judge) cloudFailover() time.Duration {
	return (j.failover() * 4 / 3).Round(100 * time.Millisecond)
}

// requests describes a class of requests that must be answered within the clients' deadline.
func (j *judge) requests(name string, is func(*history.Op) bool, atLeast int) standard.Requests {
	return standard.Requests{
		Name: name, Of: standard.Matching(is), Deadline: clientDeadline(j.tuning), AtLeast: atLeast,
		Writes: writeKinds, Exempt: j.unfinishable(),
	}
}

func (j *judge) withoutCloud() standard.Outage {
	return standard.Outage{
		ID: "A2", Name: "available-without-a-cloud",
		Statement: fmt.Sprintf("From %s after a cloud is cut off, crashed or wiped, 95%% of payments and linearizable "+
			"reads from outside it are answered, with no gap over 2 s.", judging.Limit(j.cloudFailover())),
		Exercised: needs("no fault of this run takes down a whole cloud", "partition:zone", "wipe:zone", "kill:zone"),
		Requests:  j.requests("payments and linearizable reads from outside the lost cloud", strict, 20),
		Scope:     j.lostCloud,
		Covers: func(_ *history.History, op *history.Op, cloud string, _ checker.Faults) bool {
			return j.zoneOf(op.Client) != cloud
		},
		Settle: j.cloudFailover(), PerMille: 950, Least: time.Second, Grace: judging.Failover(j.topology),
	}
}

// inCutCloud returns an outage that covers the requests of clients in a cloud that is cut off.
func (j *judge) inCutCloud(id, name, claim string, r standard.Requests) standard.Outage {
	return standard.Outage{
		ID: id, Name: name, Statement: "While a cloud is cut off, " + claim, Requests: r, Least: 3 * time.Second,
		Grace:     judging.Failover(j.topology),
		Exercised: needs("no fault of this run cuts off a cloud", "partition:zone"),
		Scope: func(h *history.History, f checker.Faults) (string, bool) {
			cloud, lost := j.lostCloud(h, f)
			return cloud, lost && judging.Cuts.Has(labs.Harmful(f.Active)[0].Kind)
		},
		Covers: func(_ *history.History, op *history.Op, cloud string, _ checker.Faults) bool {
			return j.zoneOf(op.Client) == cloud
		},
	}
}

func (j *judge) insideCutCloud() standard.Outage {
	o := j.inCutCloud("A3", "refused-inside-a-cut-cloud", "no new payment from a client inside it is accepted.",
		standard.Requests{
			Name: "new payments from inside the isolated cloud", AtLeast: 1,
			Of: func(h *history.History, op *history.Op) bool {
				n, _, pays := bodyOf(op.In)
				return pays && j.facts.In(h).asked[n].ops[0] == op.Index
			},
		})
	o.Refuse = true
	return o
}

func (j *judge) readsInsideCutCloud() standard.Outage {
	o := j.inCutCloud("A4", "statements-inside-a-cut-cloud", "its nodes still answer 99% of their clients' requests "+
		"for account statements and signed Merkle tree heads.",
		standard.Requests{
			Name: "reads of tree heads and account statements inside the isolated cloud", AtLeast: 1,
			Of:     standard.Matching(func(op *history.Op) bool { return readsNewest(op) && j.invalid(op.In) == "" }),
			Served: func(op *history.Op) bool { return op.Outcome == history.OK },
		})
	o.Gap = 3 * clientDeadline(j.tuning) // these clients mostly wait for payments that time out
	return o
}

// withoutService returns an outage in which the only active faults make one kind of service slow or stop it.
func (j *judge) withoutService(service, id, name, statement, class string) standard.Outage {
	forms := []string{service + "-down", service + "-slow"}
	return standard.Outage{
		ID: id, Name: name, Statement: statement, Requests: j.requests(class, j.local, 10), Least: time.Second,
		Grace:     judging.Failover(j.topology),
		Exercised: needs(fmt.Sprintf("this run has neither ops:%s nor ops:%s", forms[0], forms[1]), "ops:"+forms[0], "ops:"+forms[1]),
		Scope: func(_ *history.History, f checker.Faults) (string, bool) {
			return service, len(f.Active) > 0 && onlyOperations(f, forms...)
		},
	}
}

func (j *judge) withoutFX() standard.Outage {
	return j.withoutService("fx", "A5", "available-without-fx",
		"While the currency exchange service is down or slow, 99% of single-shard, single-currency payments complete, "+
			"with no gap over 2 s.",
		"single-shard, single-currency payments")
}

func (j *judge) withoutCompliance() standard.Outage {
	o := j.withoutService("compliance", "A6", "available-without-compliance",
		"While one region's compliance service is down or slow, 99% of single-shard, single-currency payments in other "+
			"regions complete, with no gap over 2 s.",
		"single-shard, single-currency payments in other regions")
	o.Covers = func(_ *history.History, op *history.Op, service string, f checker.Faults) bool {
		region := ledger.Region(ledger.Shard(op.In.(s.Pay).From))
		return !slices.ContainsFunc(f.All(), func(w history.Window) bool {
			if !strings.HasPrefix(w.Form, service) {
				return false
			}
			m, _ := j.topology.Member(nodes.ID(w.Nodes[0]))
			return m.Region == region
		})
	}
	return o
}

func (j *judge) whileClosing() standard.Outage {
	return standard.Outage{
		ID: "A7", Name: "available-while-closing", Grace: judging.Failover(j.topology),
		Statement: "While settlement windows close and no fault is active, 99% of payments are answered, with no gap over " +
			"3 s in any region.",
		Exercised: func(schedule nemesis.Schedule) string {
			if len(schedule) == 0 {
				return ""
			}
			return labs.Lacks("every fault of this run needs time for recovery", func(f nemesis.Fault) bool {
				return !judging.Harmful.Has(f.Kind)
			})(schedule)
		},
		Requests: j.requests("payments", isPayment, 20),
		Scope: func(_ *history.History, f checker.Faults) (string, bool) {
			return "", onlyOperations(f, "close-window")
		},
		Per: func(op *history.Op) string { return op.Region },
		Gap: 3 * time.Second, Least: time.Second,
	}
}

// onlyOperations reports whether all active faults are admin operations of the given forms, and no harmful fault was just
// healed.
func onlyOperations(f checker.Faults, forms ...string) bool {
	other := func(w history.Window) bool {
		return !judging.Administers.Has(w.Kind) || !slices.Contains(forms, w.Form)
	}
	return !slices.ContainsFunc(f.Active, other) && len(labs.Harmful(f.Recent)) == 0
}

// strict reports whether an operation is a payment or a linearizable read, both of which need a shard's leader.
func strict(op *history.Op) bool {
	switch op.In.(type) {
	case s.Pay, s.Reverse, s.Status, s.GetBalance:
		return true
	}
	return false
}

// answered reports whether an operation succeeded or was definitely rejected.
func answered(op *history.Op) bool {
	_, conflict := op.Out.(s.Conflict)
	return conflict || labs.Answered(op)
}

// mustPost returns the sentence that ends the statement of a guarantee that uses [judge.countingWork].
func (j *judge) mustPost() string {
	return fmt.Sprintf(" A valid payment counts only if it is posted within %s of its reply.", judging.Limit(j.finishTime()))
}

// posting returns an outage as a guarantee in which only completed work counts as served.
func (j *judge) posting(o standard.Outage) labs.Guarantee {
	g := o.Guarantee()
	g.Statement += j.mustPost()
	g.Checker = j.facts.Judge(func(f *facts) history.Result {
		o := o
		o.Requests = j.countingWork(f, o.Requests)
		return o.Check(f.h)
	})
	return g
}

// completing is like posting, for local payments that must not wait for a slow service.
func (j *judge) completing(o standard.Outage) labs.Guarantee {
	g := o.Guarantee()
	g.Statement += fmt.Sprintf(" A payment that is only accepted at first must be posted within %s.", judging.Limit(localPaymentTime))
	g.Checker = j.facts.Judge(func(f *facts) history.Result {
		o := o
		o.Requests = j.countingWork(f, o.Requests)
		posted := o.Requests.Served
		o.Requests.Served = func(op *history.Op) bool { return posted(op) && !f.waited(op) }
		return o.Check(f.h)
	})
	return g
}

// waited reports whether a payment was answered with "accepted", and took longer than a local payment needs.
func (f *facts) waited(op *history.Op) bool {
	paid, _ := op.Out.(s.Paid)
	p := f.book.Payments[paid.Payment]
	return paid.State == s.Accepted && p != nil && (p.Decided == nil || f.between(p.Accepted, p.Decided) > localPaymentTime)
}

// local reports whether an operation is a payment in one currency that involves only its client's home shard.
func (j *judge) local(op *history.Op) bool {
	in, ok := op.In.(s.Pay)
	home := ledger.Shard(in.Client)
	oneShard := home == ledger.Shard(in.From) && home == ledger.Shard(in.To)
	return ok && oneShard && ledger.Currency(in.From) == ledger.Currency(in.To) && in.Within == 0
}

// account names the account whose balance an operation reads.
func account(op *history.Op) []string {
	if in, ok := op.In.(s.GetBalance); ok {
		return []string{"the balance of " + in.Account}
	}
	return nil
}

// pairs names the shard and the client region that an operation's success shows to be served again.
func (j *judge) pairs(op *history.Op) []string {
	if j.layout.shard(homeOf(op)) == nil {
		return nil
	}
	return []string{"shard " + homeOf(op), "clients in " + op.Region}
}

// zoneOf returns a client's zone. It mirrors how the engine deals clients to regions and zones.
func (j *judge) zoneOf(identity string) string {
	n, err := strconv.Atoi(strings.TrimPrefix(clientOf(identity), "c"))
	if err != nil {
		return ""
	}
	regions := j.layout.regions
	members := j.topology.In(regions[(n-1)%len(regions)])
	m, _ := j.topology.Member(members[(n-1)/len(regions)%len(members)])
	return m.Zone
}

// lostCloud returns the cloud whose ledger nodes are all cut off or down. ok is false if there is none, or if another
// harmful fault is active or was just healed.
func (j *judge) lostCloud(_ *history.History, f checker.Faults) (cloud string, ok bool) {
	active := labs.Harmful(f.Active)
	if len(active) != 1 || len(labs.Harmful(f.Recent)) > 0 || active[0].Form != "zone" || len(active[0].Nodes) == 0 {
		return "", false
	}
	w := active[0]
	cloud = j.layout.clouds[nodes.ID(w.Nodes[0])]
	for _, id := range j.layout.ledger {
		if (j.layout.clouds[id] == cloud) != slices.Contains(w.Nodes, string(id)) {
			return "", false
		}
	}
	isolated := len(w.Cuts) == 2*len(w.Nodes)*(len(j.topology.Members)-len(w.Nodes))
	return cloud, cloud != "" && (judging.Crashes.Has(w.Kind) || judging.Cuts.Has(w.Kind) && isolated)
}

// downsOne returns why a schedule never takes down a single node, or "" if it may.
func downsOne(schedule nemesis.Schedule) string {
	single := slices.DeleteFunc(slices.Clone(schedule), func(f nemesis.Fault) bool { return f.Form == "zone" })
	if len(single) == 0 && len(schedule) > 0 {
		return "every fault of this run takes down a whole cloud"
	}
	return labs.DownsOne(single)
}

// needs returns an Exercised function that gives the reason why unless a schedule has one of the faults.
func needs(why string, specs ...string) func(nemesis.Schedule) string {
	return labs.Lacks(why, func(f nemesis.Fault) bool { return slices.ContainsFunc(specs, f.Is) })
}

// writeKinds names the writes that must be acknowledged, and not merely answered.
var writeKinds = judging.Writes(func(request any) bool { _, pays := request.(s.Pay); return pays })
