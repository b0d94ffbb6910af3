package multicloud

// azure is the adapter for the provider azure. The caller chooses an instance's name, which makes a create idempotent.
// The reply is an asynchronous operation, which the caller polls until it ends.
type azure struct{}

func (azure) create(o order) ask {
	return func(n uint64) any {
		return PutResource{Number: n, Name: o.token, Type: o.kind, SKU: o.size, Tags: map[string]string{"resource": o.tag}}
	}
}

func (azure) remove(name string) ask {
	return func(n uint64) any { return DeleteResource{n, name} }
}

func (azure) list() ask {
	return func(n uint64) any { return ListResources{n} }
}

func (azure) read(reply any) (uint64, said, bool) {
	switch b := reply.(type) {
	case Resources:
		s := said{items: b.Value}
		if b.Error != "" {
			s.err = errBusy
		}
		return b.Number, s, true
	case Operation:
		switch {
		case b.Status == "Succeeded":
			return b.Number, said{name: b.Resource}, true
		case b.Status == "InProgress":
			poll := func(n uint64) any { return GetOperation{n, b.ID} }
			return b.Number, said{next: poll, later: true}, true
		case b.Error == "QuotaExceeded":
			return b.Number, said{err: errFull}, true
		case b.Error == "TooManyRequests":
			return b.Number, said{err: errBusy}, true
		}
		return b.Number, said{err: errRefused}, true
	}
	return 0, said{}, false
}
