package cdn

// A fifo holds parts up to a size in bytes, by S3-FIFO (Yang and others, 2023): what is new passes a small queue, a tenth of
// all, and comes to the main one only if it was asked for again; what left the small queue a while ago and comes back goes
// there at once. So what is asked for once does not drive out what is asked for often.
type fifo struct {
	bug         string
	limit, size int
	entries     map[Want]*entry
	small, main []*entry // the oldest first; those that are gone are passed over
	inSmall     int      // bytes
	ghosts      []Want   // that left the small queue
	ghost       map[Want]bool
}

type entry struct {
	key  Want
	part *Part
	uses int // 0 to 3
	main bool
	gone bool
}

// overhead is what a part needs beside its body, in bytes.
const overhead = 128

func (e *entry) size() int { return len(e.part.Body) + overhead }

func newFIFO(bug string, limit int) *fifo {
	return &fifo{bug: bug, limit: limit, entries: map[Want]*entry{}, ghost: map[Want]bool{}}
}

// get returns a part, nil if it is not there.
func (f *fifo) get(k Want) *Part {
	e := f.entries[k]
	if e == nil {
		return nil
	}
	e.uses = min(e.uses+1, 3)
	return e.part
}

// put takes a part in, and returns those that had to go.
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

// drop forgets a part.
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

// evict moves the oldest of a queue on, and returns it if it had to go.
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

// remember keeps the names of as many parts that left the small queue as there are parts.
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

// resize sets another limit, and returns the parts that had to go.
func (f *fifo) resize(limit int) (out []*entry) {
	f.limit = limit
	for f.size > limit {
		if e := f.evict(); e != nil {
			out = append(out, e)
		}
	}
	return out
}
