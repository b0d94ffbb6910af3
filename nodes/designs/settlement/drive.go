package settlement

import (
	"cmp"
	"fmt"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	lateTicks = 4 // bug decideBeforeLog: ticks between announcing a decision and proposing it
	openTicks = 8 // bug failOpen: ticks after which a missing verdict counts as Allow
)

// A drive is the in-memory progress of a payment at the leader of its home shard.
type drive struct {
	p       *payment
	asked   []string // regions whose verdict has been proposed
	done    []string // shards that voted yes or, after the decision, that have resolved it
	decided bool     // a decision has been proposed
	ticks   int
	quiet   int
	late    *command // bug decideBeforeLog: a decision that was announced but is not yet proposed
}

// pay starts a payment. If its key is known or already proposed, the client waits for that payment instead.
func (l *leader) pay(env nodes.Env, a replicated.Asker, c *command) {
	name := l.keyName(c.Client, c.Key)
	p := l.keys[name]
	if p == nil && len(l.group.Waiters(name)) == 0 && l.refusesData(env, a) {
		return
	}
	first := l.group.Wait(name, a, c)
	if l.bug == idemInMemory {
		p = l.remembers[name]
	}
	switch {
	case p != nil:
		env.Reached("settlement: a known key was answered")
		l.settleAsked(env, name, p)
	case !first && l.bug != idemCheckThenAct: // its command is already proposed, and is not lost while this member leads
	default:
		if l.bug == ackInOneCloud {
			l.group.Answer(env, a, Paid{Payment: fmt.Sprint(l.Name, "-", l.tree.size), State: Accepted, Index: l.tree.size})
		}
		l.propose(env, c)
	}
}

// settleAsked replies to the requests that wait for a payment, if their reply is final.
func (l *leader) settleAsked(env nodes.Env, name string, p *payment) {
	l.group.Reply(env, name, func(w *replicated.Waiter) any {
		switch {
		case w.Request.(*command).Body != p.Body && l.bug != idemIgnoresBody:
			env.Reached("settlement: a key was used for another body")
			return Conflict{"the key was used for another payment"}
		case p.State == Accepted, p.State == Posted && p.Live && !p.everywhere:
			return nil
		}
		return l.acknowledge(env, p)
	})
}

// acknowledge returns the state of a payment once its last command is on disk in two clouds, and nil until then.
func (l *leader) acknowledge(env nodes.Env, p *payment) any {
	if p.State == refused {
		return p.answer()
	}
	holders := l.group.Holders(p.at)
	clouds := l.layout.Clouds(holders)
	if len(clouds) < 2 && len(l.layout.Clouds(l.Voters)) >= 2 {
		env.Reached("settlement: an acknowledgement waited for a second cloud")
		return nil
	}
	env.Emit(Durable{l.Name, p.ID, holders, clouds})
	if p.State == Posted && p.Live && !p.everywhere {
		return Paid{Payment: p.ID, State: Accepted, Index: p.Accepted}
	}
	return p.answer()
}

// The machine calls the following methods while it applies commands. On a follower l is nil.

func (l *leader) known(env nodes.Env, name string, p *payment) {
	if l != nil {
		l.settleAsked(env, name, p)
	}
}

func (l *leader) accepted(env nodes.Env, name string, p *payment) {
	if l == nil {
		return
	}
	if l.bug == idemInMemory {
		l.remembers[name] = p
	}
	l.settleAsked(env, name, p)
	if l.bug == asksEveryShard {
		for _, s := range l.layout.Shards {
			if s.Name != l.Name {
				l.group.Node.Ask(env, s.Name, Status{p.Client, p.Key}, func(nodes.Env, any) {})
				env.Emit(Crossed{p.ID, l.Name, s.Name, "forward"})
			}
		}
	}
	l.follow(env, p)
}

// follow starts driving a payment.
func (l *leader) follow(env nodes.Env, p *payment) {
	d := &drive{p: p}
	l.drives = append(l.drives, d)
	l.pursue(env, d)
}

// pursue sends the requests for a payment's next step.
func (l *leader) pursue(env nodes.Env, d *drive) {
	d.quiet = 0
	p := d.p
	switch {
	case p.State == Accepted && !p.Ready:
		for _, region := range l.layout.regionsOf(&p.Order) {
			if !slices.Contains(p.Allowed, region) && !slices.Contains(d.asked, region) {
				l.requestVerdict(env, p, region)
			}
		}
		if !p.priced() {
			l.askPrice(env, p.ID, p.Client, CurrencyOf(p.Order.From), CurrencyOf(p.Order.To))
		}
	case d.decided:
	default:
		for _, shard := range partsOf(&p.Order) {
			if shard == l.Name || slices.Contains(d.done, shard) {
				continue
			}
			if p.State == Accepted {
				l.cross(env, shard, p.ID, "prepare", Prepare{shard, p.Order})
			} else {
				l.cross(env, shard, p.ID, "resolve", Resolve{shard, p.ID, p.State == Posted})
			}
		}
	}
}

// requestVerdict sends a payment to a region's compliance service, unless the verdict depends on a missing quote.
func (l *leader) requestVerdict(env nodes.Env, p *payment, region string) {
	request := Screen{
		Shard: l.Name, Payment: p.ID, Region: region, From: p.Order.From, To: p.Order.To, Amount: p.Order.Out, Memo: p.Memo,
		Rules: l.binding(p, region),
	}
	if l.limitsCredit(p, region) {
		if !p.priced() {
			return
		}
		request.Credit = p.Order.In
	}
	env.Send(l.layout.Compliance[region], request)
}

// quoted requests the verdicts that waited for a payment's quote.
func (l *leader) quoted(env nodes.Env, p *payment) {
	if l == nil {
		return
	}
	for _, region := range l.layout.regionsOf(&p.Order) {
		if l.limitsCredit(p, region) {
			l.requestVerdict(env, p, region)
		}
	}
}

// drive returns the drive of a payment, or nil.
func (l *leader) drive(payment string) *drive {
	if p := l.payments[payment]; p != nil {
		if at, found := l.findDrive(p); found {
			return l.drives[at]
		}
	}
	return nil
}

func (l *leader) findDrive(p *payment) (at int, found bool) {
	return slices.BinarySearchFunc(l.drives, p, func(d *drive, p *payment) int {
		return cmp.Compare(d.p.Accepted, p.Accepted)
	})
}

// screened proposes a compliance service's verdict.
func (l *leader) screened(env nodes.Env, s Screening) {
	d := l.drive(s.Payment)
	if d == nil || d.p.State != Accepted || d.p.Ready || slices.Contains(d.p.Allowed, s.Region) || slices.Contains(d.asked, s.Region) {
		return
	}
	d.asked = append(d.asked, s.Region)
	if o := &d.p.Order; l.bug == unlockBeforeRead && s.Verdict == Allow {
		if why := l.short(o, legsOf(o, l.Name)); why != "" {
			l.propose(env, &command{Do: decide, Payment: s.Payment, State: Voided, Why: why})
		}
	}
	l.propose(env, &command{
		Do: screen, Payment: s.Payment, Region: s.Region, Verdict: s.Verdict, Version: s.Version, Report: s.Report,
	})
}

// prepare sends Prepare to the other shards that take part in a payment.
func (l *leader) prepare(env nodes.Env, p *payment) {
	if l == nil {
		return
	}
	if d := l.drive(p.ID); d != nil {
		l.pursue(env, d)
	}
}

// askPrepare proposes a coordinator's Prepare to the participant's log.
func (l *leader) askPrepare(env nodes.Env, o *Order) {
	if l.bug == unlockBeforeRead && l.parts[o.Payment] == nil { // a repeated Prepare already has its funds
		if why := l.short(o, legsOf(o, l.Name)); why != "" {
			l.vote(env, o, why)
			return
		}
	}
	l.propose(env, &command{Do: prepare, Payment: o.Payment, Order: *o})
}

// vote and resolved reply to the coordinator.
func (l *leader) vote(env nodes.Env, o *Order, why string) {
	if l != nil {
		home := HomeOf(o.Payment)
		l.cross(env, home, o.Payment, "vote", Vote{home, l.Name, o.Payment, why == "", why})
	}
}

func (l *leader) resolved(env nodes.Env, payment string) {
	if l != nil {
		home := HomeOf(payment)
		l.cross(env, home, payment, "resolved", Resolved{home, l.Name, payment})
	}
}

// onVote counts a vote; the last yes, or the first no, decides.
func (l *leader) onVote(env nodes.Env, v Vote) {
	d := l.drive(v.Payment)
	if d == nil || d.decided || d.p.State != Accepted || !d.p.Ready {
		return
	}
	if !v.Yes {
		l.decideNow(env, d, &command{State: Voided, Why: v.Why})
		return
	}
	if !slices.Contains(d.done, v.Participant) {
		d.done = append(d.done, v.Participant)
	}
	for _, shard := range partsOf(&d.p.Order) {
		if shard != l.Name && !slices.Contains(d.done, shard) {
			return
		}
	}
	l.decideNow(env, d, &command{State: Posted})
}

func (l *leader) decideNow(env nodes.Env, d *drive, c *command) {
	d.decided, d.quiet = true, 0
	c.Do, c.Payment = decide, d.p.ID
	if l.bug == decideBeforeLog && c.State == Posted {
		for _, shard := range partsOf(&d.p.Order) {
			if shard != l.Name {
				l.cross(env, shard, d.p.ID, "resolve", Resolve{shard, d.p.ID, true})
			}
		}
		d.late = c
		return
	}
	l.propose(env, c)
}

// ended sends a payment's outcome to the participants and to the waiting requests.
func (l *leader) ended(env nodes.Env, p *payment) {
	if l == nil {
		return
	}
	env.Emit(Notified{p.ID, p.State})
	if l.bug == notifyForEver {
		l.notices = append(l.notices, Notified{p.ID, p.State})
	}
	d := l.drive(p.ID)
	if d != nil {
		d.done, d.decided = nil, false
		if p.Live {
			l.pursue(env, d)
		} else {
			l.drop(d)
		}
	}
	l.settleAsked(env, l.keyName(p.Client, p.Key), p)
}

func (l *leader) drop(d *drive) {
	if at, found := l.findDrive(d.p); found {
		l.drives = slices.Delete(l.drives, at, at+1)
	}
}

// onResolved counts the participants that have applied the outcome, and finishes the payment after the last.
func (l *leader) onResolved(env nodes.Env, v Resolved) {
	d := l.drive(v.Payment)
	if d == nil || d.p.State == Accepted || slices.Contains(d.done, v.Participant) {
		return
	}
	d.done = append(d.done, v.Participant)
	for _, shard := range partsOf(&d.p.Order) {
		if shard != l.Name && !slices.Contains(d.done, shard) {
			return
		}
	}
	d.p.everywhere = true
	l.forget = append(l.forget, v.Payment)
	l.drop(d)
	l.settleAsked(env, l.keyName(d.p.Client, d.p.Key), d.p)
}

// onQuery replies to a participant that has waited long for an outcome. If the payment is unknown, either it was forgotten and
// the reservation must be released, or this node no longer leads.
func (l *leader) onQuery(env nodes.Env, q Query) {
	tell := func(commit bool) {
		l.cross(env, q.Participant, q.Payment, "resolve", Resolve{q.Participant, q.Payment, commit})
	}
	switch p := l.payments[q.Payment]; {
	case p == nil:
		l.group.Read(env, func(env nodes.Env, ok bool) {
			if ok && l.payments[q.Payment] == nil {
				tell(false)
			}
		})
	case p.State != Accepted:
		env.Reached("settlement: a participant was told an outcome that it asked for")
		tell(p.State == Posted)
	}
}

func (l *leader) driveTick(env nodes.Env, d *drive) {
	d.ticks++
	d.quiet++
	p := d.p
	if l.bug == decideBeforeLog && d.late != nil && d.quiet >= lateTicks {
		l.propose(env, d.late)
		d.late = nil
	}
	if l.bug == failOpen && p.State == Accepted && !p.Ready && d.ticks >= openTicks {
		for _, region := range l.layout.regionsOf(&p.Order) {
			l.screened(env, Screening{Payment: p.ID, Region: region, Verdict: Allow})
		}
	}
	if d.quiet < ticks(l.tuning.Resend) || d.late != nil {
		return
	}
	d.asked, d.decided = nil, false
	if p.State == Accepted && l.ledgerTime(env) > p.Order.Expires {
		env.Reached("settlement: a payment expired")
		l.decideNow(env, d, &command{State: Expired, Why: "not decided in time"})
		return
	}
	env.Reached("settlement: a payment was driven on after silence")
	l.pursue(env, d)
}
