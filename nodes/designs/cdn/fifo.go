package cdn

// A fifo stores parts up to a limit in bytes, and evicts them by S3-FIFO (Yang et al., 2023). A new part enters a small
// queue, which has 10% of the capacity, and moves to the main queue only if it is read again. A part that returns soon
// after its eviction from the small queue enters the main queue directly. Parts that are read once therefore do not
// evict popular parts.
type fifo struct {
	bug         string
	limit, size int
	entries     map[Want]*entry
	small, main []*entry // oldest first; entries that are marked as gone are skipped
	inSmall     int      // bytes in the small queue
	ghosts      []Want   // keys recently evicted from the small queue, oldest first
	ghost       map[Want]bool
}

type entry struct {
	key  Want
	part *Part
	uses int // access counter, from 0 to 3
	main bool
	gone bool
}

// overhead is the number of bytes that a stored part counts for in addition to its body.
const overhead = 128

func (e *entry) size() int { return len(e.part.Body) + overhead }

func newFIFO(bug string, limit int) *fifo {
	return &fifo{bug: bug, limit: limit, entries: map[Want]*entry{}, ghost: map[Want]bool{}}
}

// get returns a part and counts the access. It returns nil if the part is not stored.
func (f *fifo) get(k Want) *Part {
	e := f.entries[k]
	if e == nil {
		return nil
	}
	e.uses = min(e.uses+1, 3)
	return e.part
}

// put stores a part, and returns the entries that were evicted to make room. If the part is larger than the limit, it
// is not stored and is returned too.
func (f *fifo) put(k Want, p *Part) (out []*entry) {
	f.drop(k)
	e := &entry{key: k, part: p, main: f.ghost[k]}
	for f.size+e.size() > f.limit && len(f.entries) > 0 {
		if o := f.evict(); o != nil {
			out = append(out, o)
			if f.bug == oneForOne {
				break
			}
		}
	}
	if e.size() > f.limit {
		return append(out, e)
	}
	f.entries[k] = e
	f.size += e.size()
	if e.main {
		f.main = append(f.main, e)
	} else {
		f.inSmall += e.size()
		f.small = append(f.small, e)
	}
	return out
}

// drop removes a part, if it is stored.
func (f *fifo) drop(k Want) {
	if e := f.entries[k]; e != nil {
		e.gone = true
		delete(f.entries, k)
		f.size -= e.size()
		if !e.main {
			f.inSmall -= e.size()
		}
	}
}

// evict takes one step of eviction: it examines the oldest entry of one queue. An entry that was read moves to the end
// of the main queue. An unread entry is removed and returned. evict returns nil if it freed no space.
func (f *fifo) evict() *entry {
	from := &f.main
	if f.inSmall > f.limit/10 || f.inSmall == f.size {
		from = &f.small
	}
	e := (*from)[0]
	*from = (*from)[1:]
	switch {
	case e.gone:
		return nil
	case e.uses > 0 && e.main:
		e.uses--
		f.main = append(f.main, e)
		return nil
	case e.uses > 0:
		e.uses, e.main = 0, true
		f.inSmall -= e.size()
		f.main = append(f.main, e)
		return nil
	case !e.main:
		f.remember(e.key)
	}
	f.drop(e.key)
	return e
}

// remember adds a key to the ghost queue, and trims that queue to the number of stored parts.
func (f *fifo) remember(k Want) {
	if !f.ghost[k] {
		f.ghost[k] = true
		f.ghosts = append(f.ghosts, k)
	}
	for len(f.ghosts) > len(f.entries) {
		delete(f.ghost, f.ghosts[0])
		f.ghosts = f.ghosts[1:]
	}
}

// resize changes the limit, and returns the entries that were evicted to meet it.
func (f *fifo) resize(limit int) (out []*entry) {
	f.limit = limit
	for f.size > limit {
		if e := f.evict(); e != nil {
			out = append(out, e)
		}
	}
	return out
}
