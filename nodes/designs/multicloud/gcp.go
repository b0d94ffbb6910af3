package multicloud

// gcp is the adapter for the provider gcp. A request id makes an insert idempotent. An instance expires unless the
// insert disables that.
type gcp struct{ bug string }

func (g gcp) create(o order) ask {
	term := "none"
	if g.bug == blankTerm {
		term = ""
	}
	return func(n uint64) any {
		return Insert{Number: n, RequestID: o.token, Name: o.token, Kind: o.kind, Size: o.size, Label: o.tag, Term: term}
	}
}

func (gcp) remove(name string) ask {
	return func(n uint64) any { return Remove{n, name} }
}

func (gcp) list() ask {
	return func(n uint64) any { return AggregatedList{n} }
}

func (g gcp) read(reply any) (uint64, said, bool) {
	switch b := reply.(type) {
	case Answered:
		return b.Number, said{name: b.Target, err: g.err(b.Reason)}, true
	case Items:
		return b.Number, said{items: b.Items, err: g.err(b.Reason)}, true
	}
	return 0, said{}, false
}

func (gcp) err(reason string) string {
	switch reason {
	case "":
		return ""
	case "rateLimitExceeded":
		return errBusy
	case "quotaExceeded":
		return errFull
	}
	return errRefused
}
