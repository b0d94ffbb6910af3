// Package state presents the memory of a node as lines of paths and values. It uses reflection, so a design needs no
// code for it. It leaves out functions, locks, random generators and the node's Env. A field with the tag inspect:"-",
// such as a cache, appears only if [Filter.Path] names it.
//
// A field with the tag inspect:"inline", like an embedded B-tree, adds nothing to the path. If it is a list of
// containers, such as chunks, then neither does its only element.
package state

import (
	"cmp"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unsafe"
)

// An Entry is one value of a node's state.
type Entry struct {
	// Path has the fields and the elements that lead to the value: "members[A1].log.hard". An element of a slice is
	// named by its field Name, ID or Index, or else by its position, as in [#3].
	Path  string `json:"path"`
	Value string `json:"value"` // a small struct or a list is one value; zero fields are left out
}

// A Filter selects entries. The zero value selects all but zero fields.
type Filter struct {
	Key  string // the path or the value mentions it; see [Words]
	Path string // the path starts with it

	Zeros bool // a field with a zero value is an entry too
}

// A Reader reads states. It is not safe for concurrent use.
type Reader struct {
	filter  Filter
	key     Words
	numeric bool // the key is a number, so a value without text may mention it
	shapes  shapes

	seen    map[pointer]owner // of each object that was reached
	held    map[pointer]bool  // the objects that a selected element points to, if the key does not select their owner
	again   bool              // the walk is the second of a state, and selects the objects in held
	next    []reference       // the objects that are one pointer further from the root
	path    []byte
	depth   int // of the value at path
	text    []byte
	entries []Entry
	found   func(reflect.Value) // if not nil, it gets each pointer to a struct, and no entries are made
}

type pointer struct {
	address unsafe.Pointer
	to      reflect.Type
}

// An owner is the path under which an object is shown.
type owner struct {
	path     string
	selected bool
}

// contains reports whether a path leads through the owner.
func (o owner) contains(path string) bool {
	rest, found := strings.CutPrefix(path, o.path)
	return found && (o.path == "" || strings.IndexAny(rest, ".[") == 0)
}

// A reference is a pointer that the reader has met.
type reference struct {
	to       reflect.Value
	path     string
	depth    int
	selected bool // the path mentions the key
}

// NewReader returns a reader of the entries that f selects.
func NewReader(f Filter) *Reader {
	_, err := strconv.Atoi(f.Key)
	return &Reader{
		filter: f, key: WordsOf(f.Key), numeric: err == nil, shapes: shapes{},
		seen: map[pointer]owner{}, held: map[pointer]bool{},
	}
}

// Read returns the entries of the state at root, sorted by path. An object that several pointers share appears once,
// under its shortest path. A key that selects an element also selects the object that the element points to.
func (r *Reader) Read(root any) []Entry {
	clear(r.held)
	r.again = false
	r.walkRoot(root)
	if len(r.held) > 0 { // the walk had passed these objects before it met their keys
		r.again = true
		r.walkRoot(root)
	}
	slices.SortStableFunc(r.entries, func(a, b Entry) int {
		return cmp.Or(comparePaths(a.Path, b.Path), strings.Compare(a.Value, b.Value))
	})
	return r.entries
}

// walkRoot sets r.entries. It follows the pointers breadth first.
func (r *Reader) walkRoot(root any) {
	r.entries, r.path, r.depth = nil, r.path[:0], 0
	clear(r.seen)
	if root != nil {
		r.walk(reflect.ValueOf(root), len(r.key) == 0)
	}
	for len(r.next) > 0 {
		level := r.next
		r.next = nil
		slices.SortFunc(level, func(a, b reference) int {
			return cmp.Or(cmp.Compare(len(a.path), len(b.path)), strings.Compare(a.path, b.path))
		})
		for _, ref := range level {
			r.follow(ref)
		}
	}
}

// Find returns the values of type T that the state at root points to.
func Find[T any](root any) (all []*T) {
	r := NewReader(Filter{})
	r.found = func(v reflect.Value) {
		if v.Type() == reflect.TypeFor[*T]() {
			all = append(all, (*T)(v.UnsafePointer()))
		}
	}
	r.Read(root)
	return all
}

func (r *Reader) follow(ref reference) {
	p := pointer{ref.to.UnsafePointer(), ref.to.Type()}
	r.path, r.depth = append(r.path[:0], ref.path...), ref.depth
	if o, seen := r.seen[p]; seen {
		if ref.selected && strings.HasSuffix(ref.path, "]") { // an element counts even if its value is shown elsewhere
			r.add("-> " + o.path)
			if !r.again && !o.selected && !o.contains(ref.path) { // a pointer to a parent would select everything
				r.held[p] = true
			}
		}
		return
	}
	ref.selected = ref.selected || r.held[p]
	r.seen[p] = owner{ref.path, ref.selected}
	switch {
	case !r.leadsToPath():
	case ref.to.Kind() == reflect.Map:
		r.walkMap(ref.to, ref.selected)
	default:
		if r.found != nil {
			r.found(ref.to)
		}
		r.walk(ref.to.Elem(), ref.selected)
	}
}

// leadsToPath reports whether the current path and that of the filter agree as far as both go.
func (r *Reader) leadsToPath() bool {
	n := min(len(r.path), len(r.filter.Path))
	return string(r.path[:n]) == r.filter.Path[:n]
}

func (r *Reader) mayMention(s *shape) bool { return s.hasText || r.numeric }

func (r *Reader) add(value string) {
	if r.found == nil && len(r.path) >= len(r.filter.Path) && r.leadsToPath() {
		r.entries = append(r.entries, Entry{string(r.path), value})
	}
}

// maxDepth limits the nesting of values, each pointer and each struct being one level. The paths in a linked list would
// otherwise take quadratic memory.
const maxDepth = 200

// walk adds the entries of v. If selected is false, it adds only those that mention the key.
func (r *Reader) walk(v reflect.Value, selected bool) {
	s := r.shapes.of(v.Type())
	named := r.filter.Zeros && selected && string(r.path) == r.filter.Path
	r.depth++
	switch kind := v.Kind(); {
	case s.hidden || !selected && !r.mayMention(s):
	case s.isValue && (len(r.path) > 0 || kind != reflect.Struct):
		r.addValue(v, selected, false)
	case named && (kind == reflect.Map || kind == reflect.Slice) && v.Len() == 0:
		r.add("<empty>")
	case r.depth > maxDepth:
		if !isEmpty(v) {
			r.add("<nested too deeply>")
		}
	case s.isTree:
		r.walkTree(v.FieldByName("root"), new(int), selected)
	case s.target != nil:
		r.walk(reflect.NewAt(s.target, v.FieldByName("v").UnsafePointer()), selected)
	case kind == reflect.Interface:
		if !v.IsNil() {
			r.walk(v.Elem(), selected)
		}
	case kind == reflect.Pointer || kind == reflect.Map:
		if !v.IsNil() {
			r.next = append(r.next, reference{v, string(r.path), r.depth, selected})
		}
	case kind == reflect.Struct:
		r.walkFields(v, s, selected)
	case r.leadsToPath():
		r.walkList(v, selected)
	}
	r.depth--
}

func (r *Reader) walkFields(v reflect.Value, s *shape, selected bool) {
	for _, f := range s.fields {
		r.walkField(v, f, selected, false)
	}
	for _, f := range s.optional {
		r.walkField(v, f, selected, true)
	}
}

func (r *Reader) walkField(v reflect.Value, f field, selected, optional bool) {
	if !selected && !r.mayMention(f.shape) {
		return
	}
	parent := len(r.path)
	if f.inline {
		v = v.Field(f.index)
		if v.Kind() == reflect.Slice && v.Len() == 1 && !f.shape.isRecord {
			v = v.Index(0)
		}
		r.walk(v, selected)
		return
	}
	if parent > 0 {
		r.path = append(r.path, '.')
	}
	r.path = append(r.path, f.name...)
	if !optional || len(r.path) <= len(r.filter.Path) && r.leadsToPath() {
		r.walk(v.Field(f.index), selected)
	}
	r.path = r.path[:parent]
}

func (r *Reader) walkMap(v reflect.Value, selected bool) {
	for elements := v.MapRange(); elements.Next(); {
		r.walkElement(elements.Key(), 0, elements.Value(), selected)
	}
}

func (r *Reader) walkList(v reflect.Value, selected bool) {
	for i := range v.Len() {
		element := v.Index(i)
		r.walkElement(r.shapes.label(element), i, element, selected)
	}
}

// walkTree adds the items below a node of a B-tree, in order, like those of a slice. An item that has only the fields
// key and value, in that order, is shown like an element of a map.
func (r *Reader) walkTree(node reflect.Value, position *int, selected bool) {
	if node.IsNil() {
		return
	}
	items, children := node.Elem().FieldByName("items"), node.Elem().FieldByName("children")
	fields := r.shapes.of(items.Type().Elem()).fields
	isMap := len(fields) == 2 && fields[0].name == "key" && fields[1].name == "value"
	for i := range items.Len() {
		if children.Len() > 0 {
			r.walkTree(children.Index(i), position, selected)
		}
		if item := items.Index(i); isMap {
			r.walkElement(item.Field(fields[0].index), 0, item.Field(fields[1].index), selected)
		} else {
			r.walkElement(r.shapes.label(item), *position, item, selected)
		}
		*position++
	}
	if children.Len() > 0 {
		r.walkTree(children.Index(items.Len()), position, selected)
	}
}

// walkElement adds the entries of an element of a map or a slice. If label is the zero Value, the position names it.
func (r *Reader) walkElement(label reflect.Value, position int, v reflect.Value, selected bool) {
	parent := len(r.path)
	r.path = append(r.path, '[')
	if label.IsValid() {
		r.path = r.shapes.appendLabel(r.path, label)
		selected = selected || r.key.In(string(r.path[parent:]))
	} else {
		r.path = strconv.AppendInt(append(r.path, '#'), int64(position), 10)
	}
	r.path = append(r.path, ']')
	if v.Kind() == reflect.Interface && !v.IsNil() && r.shapes.of(v.Elem().Type()).isValue {
		v = v.Elem() // so that a zero value counts
	}
	switch s := r.shapes.of(v.Type()); {
	case !s.isRecord || s.hidden:
		r.walk(v, selected)
	case s.isValue || r.shapes.size(v) <= maxRecord:
		r.addValue(v, selected, true)
	default:
		r.walk(v, selected)
	}
	r.path = r.path[:parent]
}

// maxRecord is the most structs and lists that an element may have to be shown as one value.
const maxRecord = 24

// addValue adds v as one entry. Without [Filter.Zeros], a zero value counts only as an element.
func (r *Reader) addValue(v reflect.Value, selected, element bool) {
	if r.found != nil || !r.leadsToPath() || !element && !r.filter.Zeros && isEmpty(v) {
		return
	}
	if record := reflect.Indirect(v); len(r.path) < len(r.filter.Path) && record.Kind() == reflect.Struct {
		r.walkFields(record, r.shapes.of(record.Type()), selected) // the filter names a part of the value
		return
	}
	if !selected {
		r.text = r.shapes.append(r.text[:0], v, !r.numeric)
		text := unsafe.String(unsafe.SliceData(r.text), len(r.text))
		if !r.key[:1].In(text) { // the other words may be numbers, which that text lacks
			return
		}
	}
	r.text = r.shapes.append(r.text[:0], v, false)
	if text := unsafe.String(unsafe.SliceData(r.text), len(r.text)); selected || r.key.In(text) {
		r.add(string(r.text))
	}
}

// comparePaths compares two paths as texts, but numbers by their values.
func comparePaths(a, b string) int {
	i := 0
	for i < len(a) && i < len(b) && a[i] == b[i] {
		i++
	}
	digits := func(s string) (n int) {
		for n < len(s) && '0' <= s[n] && s[n] <= '9' {
			n++
		}
		return n
	}
	return cmp.Or(cmp.Compare(digits(a[i:]), digits(b[i:])), strings.Compare(a[i:], b[i:]))
}
