package identity

import "faultlab/nodes"

// Names of the known bugs. All but the last two are modelled on bugs of real systems.
const (
	checkThenSpend = "check-then-spend"
	retryIsTheft   = "retry-is-theft"
	keyDropped     = "key-dropped-early"
	keysForEver    = "keys-kept-for-ever"
	anyTrustedKey  = "any-trusted-key"
	readsFirst     = "reads-first-assertion"
	revokeSaysDone = "revoke-says-done"
	scopeAsAsked   = "scope-as-asked"
	lastActorOnly  = "last-actor-only"
)

var bugs = []nodes.Bug{
	{
		Name: checkThenSpend,
		About: "an authorization code is checked and redeemed in separate steps, " +
			"so concurrent requests both succeed (Supabase auth #2613)",
		Refutes: []string{"I1"}, Nemesis: "duplicate-submit", Seeds: 2,
	}, {
		Name:    retryIsTheft,
		About:   "the retry of a refresh whose reply was lost is treated as token theft (get-engram/engram #389)",
		Refutes: []string{"I2"}, Nemesis: "lost-reply", Seeds: 2,
	}, {
		Name:    keyDropped,
		About:   "a rotation removes a key whose tokens have not expired (Azure AD, 15 March 2021)",
		Refutes: []string{"I4"}, Nemesis: "ops:rotate", Seeds: 2,
	}, {
		Name:    keysForEver,
		About:   "a key set is fetched once, so that new keys are unknown (giantswarm/mcp-oauth #452)",
		Refutes: []string{"I4"}, Nemesis: "ops:rotate", Seeds: 2,
	}, {
		Name:    anyTrustedKey,
		About:   "a key that is trusted for one issuer is accepted for all (Storm-0558, 2023; Entra, CVE-2025-55241)",
		Refutes: []string{"I3"}, Nemesis: "none", Seeds: 1,
	}, {
		Name: readsFirst,
		About: "the signature of one SAML assertion is verified, but the user is read from another (dex #895; " +
			"crewjam/saml, CVE-2022-41912)",
		Refutes: []string{"I3"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    revokeSaysDone,
		About:   "a revocation that could not be stored is acknowledged (fosite, CVE-2020-15223)",
		Refutes: []string{"I5"}, Nemesis: "partition:leader", Seeds: 5,
	}, {
		Name:    scopeAsAsked,
		About:   "an exchanged token gets the requested scope, even if the subject token lacks it",
		Refutes: []string{"I6"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    lastActorOnly,
		About:   "a token that is exchanged twice names only its last actor",
		Refutes: []string{"I6"}, Nemesis: "none", Seeds: 1,
	},
}
