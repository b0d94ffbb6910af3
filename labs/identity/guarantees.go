package identity

import (
	"maps"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/identity"
)

func guarantees(t nodes.Topology) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: factsOf}
	promise := func(id, name, says string, f func(*facts) history.Result) labs.Guarantee {
		return labs.Guarantee{ID: id, Name: name, Statement: says, Under: labs.SafetyFaults, Checker: known.Judge(f)}
	}
	inTime := func(g labs.Guarantee) labs.Guarantee {
		g.Exercised, g.Timed = clocksHold, true
		return g
	}
	rotates := inTime(promise("I4", "silent-rotation", "No token in its life is refused because keys were rotated.", silentRotation))
	rotates.Inside = true
	refuses := promise("I9", "nonsense-refused", "A request is refused that lacks the password, names a client, an organisation or a scope that there is not, or comes with what was not given to its client; and it changes nothing.", nonsense)
	refuses.Since = 1
	return append([]labs.Guarantee{
		promise("I1", "spent-once", "A code or an assertion buys tokens for one request. Asked again under its name it gets the same tokens, unless they were revoked, or after 12 s new ones with the same refresh token; any other request gets none, and ends the session that came of it.", spentOnce),
		promise("I2", "one-live-refresh", "A session has one live refresh token. A request with it replaces it; another request with a spent one ends the session; a repeated one ends nothing.", oneLiveRefresh),
		promise("I3", "no-forgery", "What is granted was issued, for that user, organisation and scope, and has not expired. Each token says exactly who it is for, what for, and for how long. A code is good for the client that began the login, for 5 s.", noForgery),
		rotates,
		inTime(promise("I5", "revoked-means-out", "Once a revocation or a disabled user is confirmed, the organisation issues no more tokens; from 2 s on no server that nothing has kept from it for 5 s takes the old ones, or what was exchanged for them; from 11 s on none does.", revokedMeansOut)),
		promise("I6", "rights-shrink", "An exchanged token has no scope that its subject's lacked, and names all who act, in order.", rightsShrink),
		labs.SameStates("I7", "same-states"),
		inTime(promise("I8", "welcome", "Nobody is refused who logs in with the right password, or is the first to come with a fresh code or assertion.", welcome)),
		refuses,
	}, append(groupsWork(t, known), available(t, known)...)...)
}

// clocksHold says why dates may mean nothing.
func clocksHold(s nemesis.Schedule) string {
	if slices.ContainsFunc(s, func(f nemesis.Fault) bool { return f.Kind == "clock" }) {
		return "a clock may be wrong, and lives go by dates"
	}
	return ""
}

const keptFor = 12 * time.Second // an answer, at least: as long as the key that has signed it

// sameTokens says whether a request that is asked again got what it should.
func sameTokens(first, again *history.Op) bool {
	a, b := first.Out.(identity.Tokens), again.Out.(identity.Tokens)
	return a == b || a.RefreshToken != "" && a.RefreshToken == b.RefreshToken && again.Return > first.Return+keptFor
}

func spentOnce(f *facts) history.Result {
	told := map[string]int{} // the first operation of a name that got tokens
	twice, together := 0, 0
	for _, what := range slices.Sorted(maps.Keys(f.buys)) {
		all := f.buys[what]
		bought := -1
		for _, p := range all {
			op := &f.h.Ops[p.op]
			_, ok := op.Out.(identity.Tokens)
			if first, known := told[p.id]; ok && known && !sameTokens(&f.h.Ops[first], op) {
				return history.Refuted([]int{first, p.op}, "one request, %s, was given tokens, and asked again others", p.id)
			}
			if !ok {
				continue
			}
			told[p.id] = p.op
			if bought >= 0 && all[bought].id != p.id && !isRefresh(op) {
				return history.Refuted([]int{all[bought].op, p.op}, "tokens were given to two requests, %s and %s, for one code or assertion", all[bought].id, p.id)
			}
			if bought < 0 {
				bought = slices.Index(all, p)
			}
		}
		if bought < 0 || isRefresh(&f.h.Ops[all[0].op]) {
			continue
		}
		first := &f.h.Ops[all[bought].op]
		for _, p := range all {
			op := &f.h.Ops[p.op]
			if p.id == all[bought].id {
				continue
			}
			twice++
			if op.Call < first.Return && first.Call < op.Return {
				together++
			}
			if !refused(op) || op.Call <= first.Return {
				continue
			}
			if i := f.issuedAfter(f.cameOf(what), op.Return); i >= 0 {
				return history.Refuted([]int{all[bought].op, p.op, i}, "a code was spent twice, and its session went on")
			}
		}
	}
	r := history.Passed("%d codes and assertions were tried by a second request, %d of them at once; each bought tokens for one", twice, together)
	return judging.Enough(judging.Enough(r, twice, 30, "codes and assertions were used twice"), together, 10, "were used twice at once")
}

func isRefresh(op *history.Op) bool {
	in, ok := op.In.(identity.Token)
	return ok && in.RefreshToken != ""
}

// issuedAfter is an operation by which an organisation gave tokens of a session that was asked for after some time; -1: none.
func (f *facts) issuedAfter(id string, after time.Duration) int {
	for i := range f.h.Ops {
		out, ok := f.h.Ops[i].Out.(identity.Tokens)
		if ok && f.h.Ops[i].Call > after && out.RefreshToken != "" && sessionOf(out.RefreshToken) == id {
			return i
		}
	}
	return -1
}

func noForgery(f *facts) history.Result {
	tried := map[string]int{}
	granted, misused := 0, 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if why := f.misprint(op); why != "" {
			return history.Refuted([]int{i}, "%s", why)
		}
		switch in := op.In.(type) {
		case identity.Access:
			x := f.tokens[in.Token]
			tried[f.kind(op, in.Token, in.Org)]++
			out, ok := op.Out.(identity.Granted)
			switch {
			case !ok:
			case x == nil:
				return history.Refuted([]int{i}, "%s let in %s by a token that nobody has issued", in.Org, out.Sub)
			case x.org != in.Org:
				return history.Refuted([]int{x.op, i}, "%s took a token that is for %s", in.Org, x.org)
			case out.Sub != x.sub || out.Scope != x.scope || !slices.Equal(out.Act, x.act):
				return history.Refuted([]int{x.op, i}, "%s let in %s with %q, for whom %v act, by a token of %s with %q, for whom %v do", in.Org, out.Sub, out.Scope, out.Act, x.sub, x.scope, x.act)
			case op.Call > x.dead && !f.clocks:
				return history.Refuted([]int{x.op, i}, "%s took a token %.1f s after it had expired", in.Org, (op.Call - x.dead).Seconds())
			default:
				granted++
			}
		case identity.Exchange:
			tried[f.kind(op, in.SubjectToken, "")]++
			if out, ok := op.Out.(identity.Tokens); ok {
				c, _ := f.read(out.AccessToken)
				x := f.tokens[plain(in.SubjectToken)]
				if x == nil || c.Subject != x.sub {
					return history.Refuted([]int{i}, "the authority gave a token for %s in exchange for what nobody has issued for that user", c.Subject)
				}
			}
		case identity.Token:
			at, fresh := f.codes[in.Code]
			late := fresh && !f.clocks && f.asked[f.nameOf(op)] > f.h.Ops[at].Return+codeLives
			if late || f.missing[i] != "" {
				misused++
			}
			if out, ok := op.Out.(identity.Tokens); ok {
				x := f.tokens[out.IDToken]
				if late || f.missing[i] != "" {
					return history.Refuted([]int{at, i}, "a code bought tokens for somebody who came too late with it, or had not begun the login")
				}
				if x == nil || x.claims.Subject != x.sub || x.claims.Nonce != f.sessions[x.session].nonce {
					return history.Refuted([]int{i}, "an ID token is not for whoever logged in, or lacks the nonce")
				}
			}
		}
	}
	r := history.Passed("%d times somebody was let in, each with what was issued; no forgery was taken, and no code of %d that were another's or too old", granted, misused)
	r = judging.Enough(r, misused, 10, "codes were another's or too old")
	for _, kind := range forgeries {
		r = judging.Enough(r, tried[kind], 10, "forgeries were of the kind "+kind)
	}
	return r
}

// kind says which forgery a token is when it is shown to an organisation, or to the authority; "": none.
func (f *facts) kind(op *history.Op, token, org string) string {
	x := f.tokens[token]
	switch {
	case x != nil && org != "" && x.org != org:
		return wrongFor
	case x != nil && op.Call > x.dead:
		return expired
	case x != nil:
		return ""
	case strings.Contains(token, "<!---->"):
		return commentedXML
	case strings.Count(token, "<saml:Assertion ") > 1:
		return wrappedXML
	case strings.HasPrefix(token, "<"):
		return unsignedXML
	case strings.HasSuffix(token, "."):
		return algNone
	}
	if c, kid := f.read(token); kid == "B-old" && c.Issuer == "B" {
		return otherUsers
	} else if kid == "B-old" {
		return otherKey
	}
	return hmacPublic
}

func silentRotation(f *facts) history.Result {
	over := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if f.missing[i] != "" {
			continue
		}
		var x *issue
		switch in := op.In.(type) {
		case identity.Access:
			if x = f.tokens[in.Token]; x != nil && x.org != in.Org {
				x = nil
			}
		case identity.Exchange:
			if x = f.tokens[in.SubjectToken]; x != nil && (in.SubjectTokenType == "saml2" || common(in.Scope, x.scope) == "") {
				x = nil
			}
		}
		if x == nil {
			continue
		}
		if refused(op) && op.Return < x.to && !f.mayHaveEnded(x.session, op.Return) {
			return history.Refuted([]int{x.op, i}, "a token was refused %.1f s after it was issued, though nobody had ended its session: %v", (op.Call - x.from).Seconds(), op.Out)
		}
		if op.Outcome == history.OK && f.signer(x.claims.Issuer, op.Call) != x.kid {
			over++
		}
	}
	r := history.Passed("keys changed %d times; %d tokens were taken after that, and none was refused", len(f.signs)-4, over)
	return judging.Enough(judging.EnoughFaultFree(f.h, r, len(f.signs)-4, 3, "rotations"), over, 50, "tokens were used over a rotation")
}

// signer is the key that a group signs with at some time.
func (f *facts) signer(org string, at time.Duration) (kid string) {
	for _, s := range f.signs {
		if s.Org == org && s.at <= at {
			kid = s.Kid
		}
	}
	return kid
}

func revokedMeansOut(f *facts) history.Result {
	over := map[string]end{} // sessions, by the revocation that was confirmed first
	out := map[string]end{}  // and users
	for id, s := range f.sessions {
		for _, x := range s.ends {
			if was, known := over[id]; x.revokes && x.done < endless && (!known || x.done < was.done) {
				over[id] = x
			}
		}
	}
	used := map[int]bool{} // revocations after which somebody tried
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		user, id, ok := "", "", op.Outcome == history.OK
		switch in := op.In.(type) {
		case identity.Disable:
			if x := in.Org + "/" + in.User; ok && out[x].done == 0 {
				out[x] = end{op: i, done: op.Return}
			}
		case identity.Authorize:
			user = in.Org + "/" + in.User
		case identity.Saml:
			user = in.Org + "/" + in.User
		case identity.Token:
			if given, ok := op.Out.(identity.Tokens); ok {
				id = sessionOf(given.RefreshToken)
			}
		case identity.Access:
			x := f.tokens[in.Token]
			if x == nil {
				continue
			}
			e, ended := over[x.session]
			if !ended || op.Call <= e.done {
				continue
			}
			used[e.op] = true
			since := op.Call - e.done
			if ok && (since > 11*time.Second || since > 2*time.Second && f.quiet(op.Call-5*time.Second, op.Return)) {
				return history.Refuted([]int{e.op, x.op, i}, "%s took a token %.1f s after its session was ended", in.Org, since.Seconds())
			}
		}
		if e, ended := over[id]; ended && op.Call > e.done {
			return history.Refuted([]int{e.op, i}, "tokens were issued %.3f s after the session was ended", (op.Call - e.done).Seconds())
		}
		if e, ended := out[user]; ended && ok && op.Call > e.done {
			return history.Refuted([]int{e.op, i}, "%s logged in %.3f s after being disabled", user, (op.Call - e.done).Seconds())
		}
	}
	return judging.Enough(history.Passed("after %d revocations somebody came with the old tokens, and none was taken for too long", len(used)), len(used), 20, "revocations had a use after them")
}

// quiet says that nothing kept any node from another in some time.
func (f *facts) quiet(from, to time.Duration) bool {
	return !slices.ContainsFunc(labs.Harmful(f.h.Windows), func(w history.Window) bool { return w.Start <= to && w.End >= from })
}

func rightsShrink(f *facts) history.Result {
	all, again := 0, 0
	for i := range f.h.Ops {
		in, ok := f.h.Ops[i].In.(identity.Exchange)
		out, given := f.h.Ops[i].Out.(identity.Tokens)
		subject := f.tokens[plain(in.SubjectToken)]
		if !ok || !given || subject == nil {
			continue
		}
		c, _ := f.read(out.AccessToken)
		if common(c.Scope, subject.scope) != c.Scope || common(c.Scope, in.Scope) != c.Scope {
			return history.Refuted([]int{subject.op, i}, "a token with %q was exchanged for one with %q", subject.scope, c.Scope)
		}
		client, _, _ := strings.Cut(f.named(in.ClientAssertion), " ")
		if want := append(slices.Clone(subject.act), client); !slices.Equal(c.Act.Names(), want) {
			return history.Refuted([]int{subject.op, i}, "%v act, and the token says %v", want, c.Act.Names())
		}
		if all++; len(subject.act) > 0 {
			again++
		}
	}
	r := history.Passed("%d tokens were exchanged, %d of them for a second time; none had more rights, and each named who acts", all, again)
	return judging.Enough(judging.Enough(r, all, 30, "tokens were exchanged"), again, 10, "were exchanged again")
}
