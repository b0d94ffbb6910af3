package identity

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/designs/identity"
)

const codeLives = identity.CodeLifetime

// validLoginsAccepted checks I8: a login with valid credentials is never rejected. Without this check, a system that
// rejects every login would pass.
func validLoginsAccepted(f *facts) history.Result {
	disabled := map[string]time.Duration{} // by user, when the first Disable was sent
	logins := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		knows := func(org, user, password string) bool {
			from, ever := disabled[org+"/"+user]
			return password == identity.Password(org, user) && !(ever && from <= op.Return)
		}
		due := false
		if f.missing[i] != "" {
			continue
		}
		switch in := op.In.(type) {
		case identity.Disable:
			if _, known := disabled[in.Org+"/"+in.User]; !known {
				disabled[in.Org+"/"+in.User] = op.Call
			}
		case identity.Authorize:
			due = knows(in.Org, in.User, in.Password)
		case identity.Saml:
			due = knows(in.Org, in.User, in.Password)
		case identity.Token:
			if at, known := f.codes[in.Code]; known {
				login := f.h.Ops[at].In.(identity.Authorize)
				session := f.cameOf(in.Code)
				due = op.Return < f.h.Ops[at].Call+codeLives && knows(login.Org, login.User, login.Password) && f.first(in.Code, op) &&
					(f.sessions[session] == nil || !f.mayHaveEnded(session, op.Return))
			}
		case identity.Exchange:
			x := f.tokens[plain(in.SubjectToken)]
			due = x != nil && in.SubjectTokenType == "saml2" && op.Return < x.to &&
				f.first(within(in.SubjectToken, `<saml:Assertion `, `>`), op) && !f.mayHaveEnded(x.session, op.Return)
		}
		if due && refused(op) {
			return history.Refuted([]int{i}, "%s had valid credentials, but was rejected with %q", describe(op), whyRefused(op))
		}
		if due && op.Outcome == history.OK {
			logins++
		}
	}
	r := history.Passed("no valid login was rejected (%s)", plural.Count(logins, "request"))
	return judging.Enough(r, logins, 50, "login requests succeeded")
}

// first reports whether op was the only request that had tried to redeem a credential by the time op returned. Retries of
// the same request do not count as other requests. The parameter what is the key in f.buys of the credential, which is an
// authorization code or a SAML assertion.
func (f *facts) first(what string, op *history.Op) bool {
	return !slices.ContainsFunc(f.buys[what], func(p purchase) bool { return p.id != f.nameOf(op) && f.h.Ops[p.op].Call <= op.Return })
}
