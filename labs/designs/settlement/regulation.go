package settlement

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"sort"
	"strings"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/internal/anomaly"
	"faultlab/labs/internal/judging"
	s "faultlab/nodes/designs/settlement"
)

// This file derives the verdicts that the regions' rules require, and judges L29. It takes the rules from the operators'
// requests, and the version that binds a payment from the order of the entries in the payment's home shard.

// A rulesVersion names a version of a region's rules. Version 0 has only the rule on holders' names.
type rulesVersion struct {
	region string
	number uint64
}

// A regulation indexes the changes of rules in a history.
type regulation struct {
	sent      map[rulesVersion]s.Rules
	published map[rulesVersion]*history.Op // the first request with each version
	acks      []*history.Op
	logged    map[[2]string][]*ledger.Entry // by shard and region, in log order
}

// regulation returns the changes of rules, which it indexes on the first call.
func (f *facts) regulation() *regulation {
	if f.rules != nil {
		return f.rules
	}
	all := &regulation{
		sent: map[rulesVersion]s.Rules{}, published: map[rulesVersion]*history.Op{}, logged: map[[2]string][]*ledger.Entry{},
	}
	for i := range f.h.Ops {
		if in, ok := f.h.Ops[i].In.(s.SetRules); ok {
			version := rulesVersion{in.Rules.Region, in.Rules.Version}
			all.sent[version] = in.Rules
			all.published[version] = cmp.Or(all.published[version], &f.h.Ops[i])
		}
		if _, ok := f.h.Ops[i].Out.(s.Rules); ok {
			all.acks = append(all.acks, &f.h.Ops[i])
		}
	}
	for _, shard := range f.book.Shards {
		for _, e := range f.book.Logs[shard].Entries {
			if of := [2]string{shard, e.Region}; e.Kind == "ruled" {
				all.logged[of] = append(all.logged[of], e)
			}
		}
	}
	f.rules = all
	return all
}

// bound returns the version of a region's rules that binds a payment. If the entry with that version may have been
// compacted unread, bound returns the version in the region's logged verdict. known is false if there is no such verdict.
func (f *facts) bound(region string, p *ledger.Payment) (version uint64, known bool) {
	home := p.Accepted.Shard
	logged := f.regulation().logged[[2]string{home, region}]
	if n := sort.Search(len(logged), func(i int) bool { return logged[i].Index > p.Accepted.Index }); n > 0 {
		return logged[n-1].Size, true
	}
	if f.book.Logs[home].First == 0 || len(f.regulation().sent) == 0 {
		return 0, true
	}
	for _, e := range p.Screened {
		if e.Region == region {
			return e.Size, true
		}
	}
	return 0, false
}

// A ruling is the result that a region's rules require for a payment.
type ruling struct {
	verdict s.Verdict
	report  bool
	version uint64
}

// required returns the ruling of a region on a payment. known is that of bound, but also false if the ruling
// depends on a rate that the logs do not show.
func (f *facts) required(region string, p *ledger.Payment) (want ruling, known bool) {
	version, known := f.bound(region, p)
	want = ruling{verdict: verdictOn(region, p), version: version}
	rules := f.regulation().sent[rulesVersion{region, version}]
	from, to := ledger.Region(ledger.Shard(p.Accepted.From)), ledger.Region(ledger.Shard(p.Accepted.To))
	for _, c := range rules.Blocked {
		if c.From == from && c.To == to {
			want.verdict = s.Deny
		}
	}
	apply := func(limit s.Limit, amount int64) {
		switch {
		case from != to && 0 < limit.Max && limit.Max < amount:
			want.verdict = s.Deny
		case 0 < limit.Report && limit.Report <= amount:
			want.report = true
		}
	}
	for _, limit := range rules.Limits {
		if limit.Currency == ledger.Currency(p.Accepted.From) {
			apply(limit, p.Accepted.Amount)
		}
	}
	for _, limit := range rules.DestinationLimits {
		switch {
		case from == to || limit.Currency != ledger.Currency(p.Accepted.To):
		case p.Exchanges() && p.Rate == 0:
			known = false
			want.acceptStricter(region, p)
		default:
			apply(limit, p.In)
		}
	}
	want.report = want.report && want.verdict == s.Allow
	return want, known
}

// acceptStricter adds a region's logged denial or report of a reversal whose original, and so its rate, was compacted unread.
func (r *ruling) acceptStricter(region string, p *ledger.Payment) {
	for _, e := range p.Screened {
		if e.Region != region || p.Accepted.Reverses == "" {
			continue
		}
		r.report = r.report || e.Why == s.Reported
		if e.Verdict == string(s.Deny) {
			r.verdict = s.Deny
		}
	}
}

// verdictOn returns the verdict that the names of a payment's account holders require in a region.
func verdictOn(region string, p *ledger.Payment) s.Verdict {
	said := s.Allow
	for _, account := range []string{p.Accepted.From, p.Accepted.To} {
		switch holder := ledger.Holder(account); {
		case ledger.Region(ledger.Shard(account)) != region:
		case strings.HasPrefix(holder, "sanctioned"):
			return s.Deny
		case strings.HasPrefix(holder, "review"):
			said = s.Review
		}
	}
	return said
}

// regulated judges L29.
func (j *judge) regulated(f *facts) history.Result {
	if f.garbled != nil {
		return *f.garbled
	}
	if r, bad := f.first(j.rulesAsSent, (*facts).unlawful, (*facts).staleRules); bad {
		return r
	}
	crossBorder, denied, reported := 0, 0, 0
	for _, p := range f.book.Order {
		published := 0
		for _, e := range p.Screened {
			if e.Size > 0 {
				published++
			}
			if e.Verdict == string(s.Deny) && verdictOn(e.Region, p) != s.Deny {
				denied++
			}
			if e.Why == s.Reported {
				reported++
			}
		}
		if published == 2 && p.State() == "posted" {
			crossBorder++
		}
	}
	changes := len(f.regulation().acks)
	r := history.Passed("%d cross-border payments satisfy the rules of both regions; the rules denied %d payments and "+
		"required %d reports, and %d changes were acknowledged", crossBorder, denied, reported, changes).
		Summarized("%d cross-border payments comply", crossBorder)
	r = judging.Enough(r, crossBorder, 10, "cross-border payments were posted under published rules")
	return judging.Enough(r, denied, 1, "payments were denied by published rules")
}

// rulesAsSent finds rules in a reply or a log that no operator sent, and a version that does not follow the shard's
// previous one.
func (j *judge) rulesAsSent(f *facts) (r history.Result, bad bool) {
	all := f.regulation()
	for _, ack := range all.acks {
		if got := ack.Out.(s.Rules); !sameRules(got, all.sent[rulesVersion{got.Region, got.Version}]) {
			return byClient(ack, "got rules that no operator sent as version %d of region %s",
				got.Version, got.Region).As(anomaly.WrongReply), true
		}
	}
	for _, shard := range f.book.Shards {
		for _, region := range j.layout.regions {
			last := uint64(0)
			for _, e := range all.logged[[2]string{shard, region}] {
				var logged s.Rules
				sent, known := all.sent[rulesVersion{region, e.Size}]
				switch err := json.Unmarshal([]byte(e.Memo), &logged); {
				case err != nil || !known || !sameRules(logged, sent):
					return f.byEntry(e, "no operator sent these rules as version %d of region %s: %s",
						e.Size, region, e.Memo).
						As(anomaly.InvalidEntry), true
				case e.Size <= last:
					return f.byEntry(e, "version %d of the rules of region %s follows version %d", e.Size, region, last).
						As(anomaly.InvalidEntry), true
				}
				last = e.Size
			}
		}
	}
	return r, false
}

func sameRules(a, b s.Rules) bool {
	sameLimits := slices.Equal(a.Limits, b.Limits) && slices.Equal(a.DestinationLimits, b.DestinationLimits)
	sameContent := sameLimits && slices.Equal(a.Blocked, b.Blocked) && a.Audited == b.Audited
	return a.Region == b.Region && a.Version == b.Version && sameContent
}

// unlawful finds a posted payment that its binding rules forbid, and a verdict that does not follow from those rules.
// It reports a right verdict under a wrong version only if it finds nothing else.
func (f *facts) unlawful() (r history.Result, bad bool) {
	var mislabelled history.Result
	for _, p := range f.book.Order {
		for _, region := range p.Regions() {
			if want, _ := f.required(region, p); p.State() == "posted" && want.verdict != s.Allow {
				r = f.byEntry(p.Decided, "payment %s of %d from account %s to account %s is posted, but version %d of the "+
					"rules of region %s forbids it",
					p.ID, p.Accepted.Amount, p.Accepted.From, p.Accepted.To, want.version, region).
					As(anomaly.UnapprovedPayment)
				return judging.Graver(f.h, mislabelled, f.underRules(r, region, want.version)), true
			}
		}
		for _, e := range p.Screened {
			want, _ := f.required(e.Region, p)
			got := ruling{s.Verdict(e.Verdict), e.Why == s.Reported, e.Size}
			onlyVersion := got.verdict == want.verdict && got.report == want.report
			if got == want || onlyVersion && mislabelled.Verdict == history.Fail {
				continue
			}
			r = f.byEntry(e, "region %s screened payment %s of %d from account %s to account %s as %s, but its rules require %s",
				e.Region, p.ID, p.Accepted.Amount, p.Accepted.From, p.Accepted.To, got, want)
			r = f.underRules(r, e.Region, want.version)
			if !onlyVersion {
				return judging.Graver(f.h, mislabelled, r.As(anomaly.WrongVerdict)), true
			}
			mislabelled = r.As(anomaly.StaleRules)
		}
	}
	return mislabelled, mislabelled.Verdict == history.Fail
}

// underRules adds to a violation the request that published a version of a region's rules.
func (f *facts) underRules(r history.Result, region string, version uint64) history.Result {
	return judging.Against(f.h, r, f.regulation().published[rulesVersion{region, version}])
}

func (r ruling) String() string {
	report := "without"
	if r.report {
		report = "with"
	}
	return fmt.Sprintf("%q %s a report under version %d", r.verdict, report, r.version)
}

// staleRules finds a payment that is bound by an older version than one that was acknowledged before its first request.
func (f *facts) staleRules() (r history.Result, bad bool) {
	superseded := map[rulesVersion]*history.Op{} // caches firstAckAbove
	for _, p := range f.book.Order {
		request := f.request(p)
		for _, region := range p.Regions() {
			version, known := f.bound(region, p)
			if request == nil || !known {
				continue
			}
			bound := rulesVersion{region, version}
			ack, cached := superseded[bound]
			if !cached {
				ack = f.regulation().firstAckAbove(bound)
				superseded[bound] = ack
			}
			if ack != nil && ack.Return < request.Call {
				return citing(f.byEntry(p.Accepted, "payment %s is accepted under version %d of the rules of region %s, but "+
					"version %d was acknowledged at %s",
					p.ID, version, region, ack.Out.(s.Rules).Version, judging.Seconds(ack.Return)), ack).
					As(anomaly.StaleRules), true
			}
		}
	}
	return r, false
}

// firstAckAbove returns the first acknowledgement of a later version of the same region's rules, or nil if there is none.
func (all *regulation) firstAckAbove(v rulesVersion) (first *history.Op) {
	for _, ack := range all.acks {
		rules := ack.Out.(s.Rules)
		if rules.Region == v.region && rules.Version > v.number && (first == nil || ack.Return < first.Return) {
			first = ack
		}
	}
	return first
}
