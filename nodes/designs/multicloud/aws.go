package multicloud

// aws is the adapter for the provider aws. That provider chooses the names of its instances, remembers a client token
// for 30 s, and lists 10 instances per page.
type aws struct{ bug string }

func (a aws) create(o order) ask {
	token := o.token
	if a.bug == noClientToken && o.again {
		token = ""
	}
	return func(n uint64) any {
		return RunInstance{Number: n, Type: o.kind, Size: o.size, ClientToken: token, Tag: o.tag}
	}
}

func (aws) remove(name string) ask {
	return func(n uint64) any { return TerminateInstance{n, name} }
}

func (aws) list() ask { return page("") }

func page(token string) ask {
	return func(n uint64) any { return DescribeInstances{n, token} }
}

func (a aws) read(reply any) (uint64, said, bool) {
	switch b := reply.(type) {
	case InstanceRun:
		return b.Number, said{name: b.InstanceID, err: a.err(b.Code)}, true
	case InstanceTerminated:
		return b.Number, said{err: a.err(b.Code)}, true
	case Instances:
		s := said{items: b.Instances, err: a.err(b.Code)}
		if b.NextToken != "" && a.bug != firstPageOnly {
			s.next = page(b.NextToken)
		}
		return b.Number, s, true
	}
	return 0, said{}, false
}

func (aws) err(code string) string {
	switch code {
	case "":
		return ""
	case "RequestLimitExceeded":
		return errBusy
	case "InstanceLimitExceeded":
		return errFull
	}
	return errRefused
}
