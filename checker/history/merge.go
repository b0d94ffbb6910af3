package history

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"iter"
	"math"
	"slices"
)

// A File is one file of a history.
type File struct {
	Name string // for errors and assumptions
	Text io.Reader
}

// ReadAny reads a file in any dialect as operations in Jepsen's format. The lab's own operations are converted by InJepsen. A
// file of Jepsen events is streamed. The sequence ends after an error, which is a *SyntaxError if the text is malformed.
func ReadAny(r io.Reader) iter.Seq2[Op, error] { return ReadFiles([]File{{Text: r}}, Checked) }

// ReadFiles is [ReadAny] for one history in one or more files, such as the logs of its clients. Either all files hold
// events or all hold operations. If there are several files, an error is a *FileError.
func ReadFiles(files []File, order Order) iter.Seq2[Op, error] {
	return func(yield func(Op, error) bool) {
		all := &notes{}
		var inputs []input
		for _, f := range files {
			o := &Origin{all: all}
			if len(files) > 1 {
				o.name = f.Name
			}
			d, text, err := Open(f.Text)
			in := input{d, text, o}
			if err == nil && d != Empty && len(inputs) > 0 && in.hasEvents() != inputs[0].hasEvents() {
				err = &SyntaxError{Line: 1, Column: 1, Want: "a format like that of " + inputs[0].origin.name +
					": Jepsen's events cannot be merged with whole operations"}
			}
			switch {
			case err != nil:
				yield(Op{}, o.Wrap(err))
				return
			case d == Empty:
				o.assume(f.Name + " is empty")
			default:
				inputs = append(inputs, in)
			}
		}
		switch {
		case len(inputs) == 0:
		case inputs[0].hasEvents():
			readEvents(inputs, order, yield)
		case order == ByLines:
			yield(Op{}, inputs[0].origin.refuse(SyntaxError{Line: 1, Column: 1},
				"Jepsen's events, since --order lines does not apply to the operations of lab or Porcupine"))
		default:
			readOperations(inputs, yield)
		}
	}
}

// An input is an opened file.
type input struct {
	dialect Dialect
	text    io.Reader
	origin  *Origin
}

// hasEvents reports whether the file holds Jepsen's events, and not whole operations.
func (in input) hasEvents() bool {
	return in.dialect != Lines && in.dialect != Array && in.dialect != Porcupine
}

// An eventSource returns the events of one file, and io.EOF after the last.
type eventSource struct {
	next   func() (jepsenEvent, error)
	origin *Origin
}

// readEvents reads files of Jepsen's events, such as:
//
//	{"type":"invoke","f":"cas","value":[1,4],"process":3,"time":99286665244,"index":0}
//	{:type :invoke, :f :cas, :value [1 4], :process 3, :time 99286665244}
//
// Events of the same process are paired into operations. ok is OK, fail is Failed, and info or a missing completion is
// Unknown. Further rules:
//   - If a process has several operations in progress, which never happens in Jepsen, a completion belongs to the latest one
//     that it matches.
//   - Nemesis events are skipped, and so are log lines: events of type log or sleep, and info events without a process.
//   - If no event has a process, all events belong to one sequential process.
//   - An operation without an invocation may have started at any time since the previous operation of its process ended. That
//     time is its Call, or 0 if there is no previous operation or its end is unknown.
//   - A field "key" next to the value is combined with it into [key value], as in jepsen.independent.
//   - Line order is real-time order. Each time is increased by the least amount that makes it later than the previous line's.
//     Without times, lines are counted. If the times contradict the line order, the last error is [ErrOrder].
//
// Operations are yielded in completion order, so that the reader need not retain them. Index gives their call order. The
// sequence ends after an error, which is a *SyntaxError if the text is malformed.
func readEvents(inputs []input, order Order, yield func(Op, error) bool) {
	sources := make([]eventSource, len(inputs))
	firstJSON := false
	for i, in := range inputs {
		src := &sources[i]
		src.origin = in.origin
		if isJSON := in.dialect == JepsenLine || in.dialect == JepsenList; i == 0 {
			firstJSON = isJSON
		} else if isJSON != firstJSON {
			in.origin.assume(`a JSON string equals an EDN keyword: "a" in JSON matches :a in EDN, but not "a" in EDN`)
		}
		switch in.dialect {
		case JepsenLine:
			src.next = (&jsonEvents{lines: newLines(in.text)}).next
		case JepsenList:
			src.next = (&jsonEvents{lines: newElements(in.text)}).next
		case JepsenLog:
			src.next = (&textEvents{lines: newLines(in.text), origin: in.origin}).next
		default:
			var stop func()
			src.next, stop = ednEvents(in.text)
			defer stop()
		}
	}
	if order == Checked && len(inputs) > 1 {
		order = ByTimes
	}
	if err := newPairing(order, yield).run(sources); err != nil {
		yield(Op{}, err)
	}
}

const assumeOneClock = "events are ordered by their times, which all come from one clock"

func readOperations(inputs []input, yield func(Op, error) bool) {
	var all []Op
	for _, in := range inputs {
		if in.dialect == Porcupine {
			ops, err := readPorcupine(newElements(in.text), in.origin, len(inputs) > 1)
			if err != nil {
				yield(Op{}, in.origin.Wrap(err))
				return
			}
			all = append(all, ops...)
			continue
		}
		for op, err := range readOurs(in) {
			if err == nil && len(inputs) > 1 {
				all = append(all, op)
			} else if !yield(op, in.origin.Wrap(err)) || err != nil {
				return
			}
		}
	}
	if len(inputs) > 1 {
		inputs[0].origin.assume(assumeOneClock)
		mergeOperations(all)
	}
	if slices.ContainsFunc(inputs, func(in input) bool { return in.dialect == Porcupine }) {
		arrangePorcupine(all)
	}
	for _, op := range all {
		if !yield(op, nil) {
			return
		}
	}
}

// readOurs reads operations as WriteOps writes them, and yields them in Jepsen's format. A first pass finds errors and the
// keys that hold lists. It retains only the text, which takes a fifth of the memory of the parsed operations.
func readOurs(in input) iter.Seq2[Op, error] {
	parse := func(text io.Reader) *parser {
		p := &parser{codec: &Plain{}, names: map[string]string{}}
		if in.dialect == Lines {
			p.lines = newLines(text)
		} else {
			p.lines = newElements(text)
		}
		return p
	}
	return func(yield func(Op, error) bool) {
		var text retained
		lists := map[string]bool{}
		for op, err := range parse(io.TeeReader(in.text, &text)).ops() {
			if err != nil {
				yield(Op{}, err)
				return
			}
			noteLists(lists, &op)
		}
		in.origin.all.unitTimes = true // the format defines them as nanoseconds
		p := parse(io.MultiReader(text...))
		for op, err := range p.ops() {
			if toJepsen(&op, lists, placeOf(p.at), in.origin) && !yield(op, err) {
				return
			}
		}
	}
}

// A retained text is a writer that keeps each write as a reader. Unlike a bytes.Buffer, it copies nothing to grow.
type retained []io.Reader

func (r *retained) Write(p []byte) (int, error) {
	*r = append(*r, bytes.NewReader(bytes.Clone(p)))
	return len(p), nil
}

func placeOf(at SyntaxError) place {
	return place{int32(min(at.Line, math.MaxInt32)), int32(min(at.Column, math.MaxInt32))}
}

// mergeOperations numbers the operations of several files consecutively, and sorts them by Call.
func mergeOperations(ops []Op) {
	var owners ranges
	for i := range ops {
		op := &ops[i]
		from := op.In.(Jepsen).Origin
		owners.add(op.Client, from, stamp{whole: int64(op.Call)})
		owners.add(op.Client, from, stamp{whole: int64(op.Return)})
	}
	rename := owners.separate()
	for i := range ops {
		op := &ops[i]
		in := op.In.(Jepsen)
		in.Event = i
		op.Index, op.In = i, in
		if out, answered := op.Out.(Jepsen); answered {
			out.Event = i
			op.Out = out
		}
		if op.Client != "" {
			op.Client = rename(op.Client, in.Origin)
		}
	}
	slices.SortStableFunc(ops, func(a, b Op) int { return cmp.Compare(a.Call, b.Call) })
}

// ranges holds the time range in which each Jepsen process is active in each file.
type ranges struct {
	names  []string // in the order of appearance
	active map[string][]activity
	named  map[*Origin]bool // files that name their processes
}

type activity struct {
	origin      *Origin
	first, last stamp
}

// add records that the named process has an event at time t in the file o. Events must be added one file after another.
func (r *ranges) add(name string, o *Origin, t stamp) {
	if r.active == nil {
		r.active, r.named = map[string][]activity{}, map[*Origin]bool{}
	}
	list := r.active[name]
	if len(list) == 0 {
		r.names = append(r.names, name)
	}
	if len(list) == 0 || list[len(list)-1].origin != o {
		r.active[name] = append(list, activity{o, t, t})
		r.named[o] = r.named[o] || name != ""
		return
	}
	switch a := &list[len(list)-1]; {
	case t.compare(a.first) < 0:
		a.first = t
	case t.compare(a.last) > 0:
		a.last = t
	}
}

// separate returns a function that names the client of a process in a file. A process that is active in two files at the
// same time is a different client in each. Otherwise it is one client, as in a rotated log. A file without processes is
// one client.
func (r *ranges) separate() func(name string, o *Origin) string {
	shared := map[string]bool{}
	for _, name := range r.names {
		list := r.active[name]
		slices.SortStableFunc(list, func(a, b activity) int { return a.first.compare(b.first) })
		for i := 1; i < len(list) && name != ""; i++ {
			if list[i].first.compare(list[i-1].last) >= 0 {
				continue
			}
			if len(shared) == 0 {
				list[i].origin.assume(fmt.Sprintf("a process that is active in several files at once, such as %s, "+
					"is a different client in each file", name))
			}
			shared[name] = true
		}
	}
	return func(name string, o *Origin) string {
		switch {
		case name == "":
			return o.name
		case shared[name]:
			return name + " of " + o.name
		}
		return name
	}
}
