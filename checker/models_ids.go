package checker

import "faultlab/checker/history"

// idReader reads the operations of an id generator.
type idReader struct{}

func (*idReader) read(c call, p *premises) (any, error) {
	switch {
	case c.f != "generate":
		return nil, errUnknownOperation
	case !p.observed(c):
		return nil, nil
	case c.answered.Kind == history.Nil:
		return nil, c.wrong("an id as the value of an ok generate, not null (--null-read unobserved skips these)")
	case c.answered.Kind == history.Bool:
		return nil, c.wrong("an id as the value of an ok generate, not %s", c.answered)
	}
	return shown(c.answered), nil
}

func (*idReader) check(h *history.History, _ *premises) history.Result {
	return Unique[string]{View: viewed[string], AtLeast: 2}.Check(h)
}
