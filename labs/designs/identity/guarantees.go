package identity

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/designs/identity"
)

func guarantees(t nodes.Topology) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: func(h *history.History) *facts {
		f := factsOf(h)
		f.t = t
		return f
	}}
	claim := func(id, name, statement string, check func(*facts) history.Result) labs.Guarantee {
		return labs.Guarantee{ID: id, Name: name, Statement: statement, Under: labs.SafetyFaults, Checker: known.Judge(check)}
	}
	byDates := func(g labs.Guarantee) labs.Guarantee {
		g.Exercised, g.Timed = clocksHold, true
		return g
	}
	since := func(edition int, g labs.Guarantee) labs.Guarantee {
		g.Since = edition
		return g
	}
	format := claim("I13", "token-contents", "Every claim of a token or SAML response, including its id, session and lifetime, "+
		"has exactly the value that follows from the request.", tokenContents)
	format.Tier = labs.TierImplementation
	return slices.Concat([]labs.Guarantee{
		claim("I1", "spent-once", "An authorization code or SAML assertion is redeemed only once. "+
			"Retrying that request returns the same tokens. Any other reuse gets no tokens and ends the session.", spentOnce),
		claim("I2", "one-live-refresh", "A session has one valid refresh token, which each refresh replaces. "+
			"Reusing a spent token ends the session, but retrying a refresh does not.", oneLiveRefresh),
		claim("I3", "no-forgery", "Forged credentials are rejected. Access requires an unexpired token "+
			"for that user, organisation and scope. Only the intended client can redeem an authorization code, "+
			"within "+judging.Limit(codeLives)+". A key that built-in nodes publish never changes.", noForgery),
		byDates(claim("I4", "silent-rotation", "An unexpired token of a live session is never rejected, even while keys "+
			"are rotated. The keys that built-in nodes publish verify it.", silentRotation)),
		byDates(claim("I5", "revoked-means-out", fmt.Sprintf("After a session's revocation is acknowledged, "+
			"the session gets no new tokens, and built-in nodes publish it as ended. "+
			"Servers reject its existing tokens within %s, or within %s during a fault.",
			judging.Limit(revokedSoon), judging.Limit(revokedSurely)), revokedMeansOut)),
		claim("I6", "rights-shrink", "A token exchange never grants a scope that the original token lacked. "+
			"The new token lists, in order, every client that acts on behalf of the user.", rightsShrink),
		byDates(claim("I8", "welcome", "Unless the user is disabled, a login with the right password is never "+
			"rejected. Neither is the first use of an unexpired authorization code or SAML assertion.", validLoginsAccepted)),
		since(1, claim("I9", "nonsense-refused", "A request with a wrong password, an unknown client, organisation or scope, "+
			"or another client's credentials is rejected with an OAuth error code.", invalidRequestsRejected)),
		since(2, claim("I12", "token-types", "Access tokens, and no other tokens, have the JWT header typ: at+jwt. "+
			"Every token response has token_type Bearer. Every response to a token exchange has an "+
			"issued_token_type field.", func(f *facts) history.Result { return tokenTypes(f.h) })),
	}, available(t), []labs.Guarantee{labs.SameStates("I7", "same-states")}, groupsWork(t, known), []labs.Guarantee{
		format, latencyBounds(t), votersReturn(t), standard.GroupsCommit(identity.Groups(t)),
	})
}

// clocksHold returns the reason to skip the checks of token lifetimes in a run with clock skew. It returns "" if no fault
// in the schedule skews clocks.
func clocksHold(s nemesis.Schedule) string {
	if slices.ContainsFunc(s, func(f nemesis.Fault) bool { return judging.SkewsClocks.Has(f.Kind) }) {
		return "this run skews clocks, and the lifetimes of tokens depend on clocks"
	}
	return ""
}

// Times after a revocation in which a server may still accept the session's tokens.
const (
	revokedSoon   = identity.PollInterval + time.Second // while no fault is active
	revokedSurely = lives + time.Second
)

// sameTokens reports whether a retry got the same tokens as an earlier attempt. The parameter sent is the time of the
// request's first attempt. If the retry returned later than sent + KeyRetention, only the refresh tokens must match,
// because the signing key may have been dropped by then.
func sameTokens(first, again *history.Op, sent time.Duration) bool {
	a, b := first.Out.(identity.Tokens), again.Out.(identity.Tokens)
	return a == b || a.RefreshToken != "" && a.RefreshToken == b.RefreshToken && again.Return > sent+identity.KeyRetention
}

func spentOnce(f *facts) history.Result {
	told := map[string]int{} // by request name, the latest operation that got tokens
	sent := map[string]time.Duration{}
	twice, together := 0, 0
	for _, what := range slices.Sorted(maps.Keys(f.buys)) {
		all := f.buys[what]
		bought := -1
		for _, p := range all {
			op := &f.h.Ops[p.op]
			if _, known := sent[p.id]; !known {
				sent[p.id] = op.Call
			}
			_, ok := op.Out.(identity.Tokens)
			if first, known := told[p.id]; ok && known && !sameTokens(&f.h.Ops[first], op, sent[p.id]) {
				return history.Refuted([]int{first, p.op}, "%s retried the request sent at %s, but got different tokens",
					describe(op), judging.Seconds(f.h.Ops[first].Call))
			}
			if !ok {
				continue
			}
			told[p.id] = p.op
			if bought >= 0 && all[bought].id != p.id && !isRefresh(op) {
				return history.Refuted([]int{all[bought].op, p.op},
					"%s and %s both got tokens for the same authorization code or SAML assertion",
					describe(&f.h.Ops[all[bought].op]), describe(op))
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
				return history.Refuted([]int{all[bought].op, p.op, i},
					"%s reused a redeemed authorization code, which must end its session, but %s still got tokens",
					describe(op), describe(&f.h.Ops[i]))
			}
		}
	}
	r := history.Passed("no authorization code or SAML assertion was redeemed twice (%s, %d concurrent)",
		plural.Count(twice, "attempted reuse"), together)
	return judging.Enough(judging.Enough(r, twice, 30, "authorization codes and SAML assertions were reused"), together, 10,
		"authorization codes and SAML assertions were reused concurrently")
}

func isRefresh(op *history.Op) bool {
	in, ok := op.In.(identity.Token)
	return ok && in.RefreshToken != ""
}

// issuedAfter finds an operation that started after the given time and got a refresh token for the given session. It
// returns the operation's index, or -1 if there is no such operation.
func (f *facts) issuedAfter(id string, after time.Duration) int {
	for i := range f.h.Ops {
		out, ok := f.h.Ops[i].Out.(identity.Tokens)
		if ok && f.h.Ops[i].Call > after && out.RefreshToken != "" && sessionOf(out.RefreshToken) == id {
			return i
		}
	}
	return -1
}

// noForgery checks I3: no forged, expired or misdirected token is accepted, and no authorization code is redeemed late
// or by another client.
func noForgery(f *facts) history.Result {
	if r := keysAreGenuine(f); r.Verdict == history.Fail {
		return r
	}
	tried := map[string]int{}
	granted, misused := 0, 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		switch in := op.In.(type) {
		case identity.Access:
			x := f.tokens[in.Token]
			// A granted access needs a token that was issued for this organisation, with these rights, and has not
			// expired.
			tried[f.kind(op, in.Token, in.Org)]++
			out, ok := op.Out.(identity.Granted)
			switch {
			case !ok:
			case x == nil:
				return history.Refuted([]int{i}, "%s was granted as user %s with a forged token", describe(op), out.Sub)
			case x.org != in.Org:
				return history.Refuted([]int{x.op, i}, "%s was granted with a token that was issued for another audience, %s", describe(op), x.org)
			case out.Sub != x.sub || out.Scope != x.scope || !slices.Equal(out.Act, x.act):
				return history.Refuted([]int{x.op, i}, "%s was granted as %s, but its token was issued for %s",
					describe(op), grant(out.Sub, out.Scope, out.Act), grant(x.sub, x.scope, x.act))
			case op.Call > x.dead && !f.clocks:
				return history.Refuted([]int{x.op, i}, "%s was granted with a token that had expired by %s", describe(op), judging.Seconds(x.dead))
			default:
				granted++
			}
		case identity.Exchange:
			// A forged subject token must not yield a real token. Comments are removed before the lookup, because a
			// commented SAML response is still valid for its original user.
			tried[f.kind(op, in.SubjectToken, "")]++
			if out, ok := op.Out.(identity.Tokens); ok {
				c, _ := f.read(out.AccessToken)
				x := f.tokens[plain(in.SubjectToken)]
				if x == nil || c.Subject != x.sub {
					return history.Refuted([]int{i}, "%s returned a token for user %s, but its subject token was not issued for that user",
						describe(op), c.Subject)
				}
			}
		case identity.Token:
			at, fresh := f.codes[in.Code]
			// A code is late only if the first attempt was late, because a retry may get the stored tokens afterwards.
			late := fresh && !f.clocks && f.asked[f.nameOf(op)] > f.h.Ops[at].Return+codeLives
			if late || f.missing[i] != "" {
				misused++
			}
			if out, ok := op.Out.(identity.Tokens); ok {
				x := f.tokens[out.IDToken]
				if late || f.missing[i] != "" {
					return history.Refuted([]int{at, i}, "%s got tokens, "+
						"although the authorization code had expired or the credentials belonged to another client",
						describe(op))
				}
				if x == nil || x.claims.Subject != x.sub || x.claims.Nonce != f.sessions[x.session].nonce {
					return history.Refuted([]int{i}, "%s returned an ID token without the user or the nonce of its login", describe(op))
				}
			}
		}
	}
	r := history.Passed("no forged token and no misused authorization code was accepted (%s, %s)",
		plural.Count(granted, "granted access"), plural.Count(misused, "misused code"))
	r = judging.Enough(r, misused, 10, "authorization codes were expired or used by another client")
	for _, kind := range forgeries {
		r = judging.Enough(r, tried[kind], 20, fmt.Sprintf("forgeries were of the kind %q", kind))
	}
	return r
}

// grant describes the rights of an access, as in `user A/u1 (scope "files", delegation chain "portal")`.
func grant(user, scope string, actors []string) string {
	return fmt.Sprintf("user %s (scope %q, delegation chain %q)", user, scope, strings.Join(actors, " "))
}

// kind classifies a token that op presents to the organisation org. It returns the kind of forgery or misuse, or "" if
// the token is genuine and valid for org. An empty org stands for the authority.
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
	if r := keysAdmitValidTokens(f); r.Verdict == history.Fail {
		return r
	}
	replaced, over := f.replacedKeys(), 0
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
			return history.Refuted([]int{x.op, i}, "%s was rejected with %q, although its token was issued at %s and session %s was live",
				describe(op), whyRefused(op), judging.Seconds(x.from), x.session)
		}
		if at, is := replaced[x.kid]; is && at <= op.Call && op.Outcome == history.OK {
			over++
		}
	}
	r := history.Passed("no valid token was rejected (%s, %s of a token whose signing key had been replaced)",
		plural.Count(len(replaced), "rotation"), plural.Count(over, "use"))
	r = judging.EnoughFaultFree(f.h, r, len(replaced), 3, "keys were rotated")
	return judging.Enough(r, over, 50, "tokens were used after their key was replaced")
}

// replacedKeys maps the id of each replaced signing key to the time at which its replacement was first observed. A
// replacement is observed when a client gets a token with a newer key from the same issuer.
func (f *facts) replacedKeys() map[string]time.Duration {
	issues := slices.SortedFunc(maps.Values(f.tokens), func(a, b *issue) int {
		return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.op, b.op))
	})
	current, replaced := map[string]string{}, map[string]time.Duration{}
	for _, x := range issues {
		if _, old := replaced[x.kid]; old || x.kid == "" {
			continue
		}
		if before := current[x.claims.Issuer]; before != "" && before != x.kid {
			replaced[before] = x.from
		}
		current[x.claims.Issuer] = x.kid
	}
	return replaced
}

// revocations returns, by session, the revocation that was acknowledged first.
func (f *facts) revocations() map[string]end {
	over := map[string]end{}
	for id, s := range f.sessions {
		for _, x := range s.ends {
			if was, known := over[id]; x.revokes && x.done < endless && (!known || x.done < was.done) {
				over[id] = x
			}
		}
	}
	return over
}

func revokedMeansOut(f *facts) history.Result {
	if r := keysListRevoked(f); r.Verdict == history.Fail {
		return r
	}
	over := f.revocations()
	out := map[string]end{} // by user, the first acknowledged Disable
	used := map[int]bool{}  // revocations whose tokens were presented afterwards
	polled := judging.FaultFree{Of: judging.Harmful | judging.Reorders, Grace: judging.Failover(f.t) + revokedSoon}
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
			if ok && (since > revokedSurely || since > revokedSoon && polled.During(f.h, op)) {
				return history.Refuted([]int{e.op, x.op, i}, "%s was granted, although the revocation of session %s had been acknowledged at %s",
					describe(op), x.session, judging.Seconds(e.done))
			}
		}
		if e, ended := over[id]; ended && op.Call > e.done {
			return history.Refuted([]int{e.op, i}, "%s got tokens, although %s had been acknowledged", describe(op), describe(&f.h.Ops[e.op]))
		}
		if e, ended := out[user]; ended && ok && op.Call > e.done {
			return history.Refuted([]int{e.op, i}, "%s succeeded, although %s had been acknowledged", describe(op), describe(&f.h.Ops[e.op]))
		}
	}
	r := history.Passed("servers stopped accepting the tokens of revoked sessions in time (%s)",
		plural.Count(len(used), "revocation"))
	return judging.Enough(r, len(used), 20, "revocations were followed by a use of their tokens")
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
			return history.Refuted([]int{subject.op, i}, "%s requested scope %q with a token of scope %q, and got scope %q",
				describe(&f.h.Ops[i]), in.Scope, subject.scope, c.Scope)
		}
		client, _, _ := strings.Cut(f.named(in.ClientAssertion), " ")
		if want := append(slices.Clone(subject.act), client); !slices.Equal(c.Act.Names(), want) {
			return history.Refuted([]int{subject.op, i}, "%s returned a token with the delegation chain %q, but the correct chain is %q",
				describe(&f.h.Ops[i]), strings.Join(c.Act.Names(), " "), strings.Join(want, " "))
		}
		if all++; len(subject.act) > 0 {
			again++
		}
	}
	r := history.Passed("no token exchange added a scope or omitted a client from the delegation chain (%s, "+
		"%d of an already exchanged token)", plural.Count(all, "exchange"), again)
	return judging.Enough(judging.Enough(r, all, 30, "tokens were exchanged"), again, 10, "exchanged tokens were exchanged again")
}
