package requestfuzz

import (
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// This file changes single fields. It never writes through a pointer, list or map that the field holds, because the
// dictionary may share that memory.

// mutate gives a field another value.
func (g *generator) mutate(f field) {
	if g.oneIn(5) && g.borrow(f) {
		return
	}
	if g.oneIn(10) {
		f.SetZero()
		return
	}
	switch kind := f.Kind(); {
	case f.CanInt():
		f.SetInt(g.integer(f.Int(), f.Type().Bits()))
	case f.CanUint():
		f.SetUint(uint64(g.integer(int64(f.Uint()), f.Type().Bits())))
	case f.CanFloat():
		f.SetFloat(pick(g.Rand, []float64{
			-1, -f.Float(), math.SmallestNonzeroFloat64, math.MaxFloat32, math.MaxFloat64, -math.MaxFloat64, 1 << 63,
		}))
	case kind == reflect.Bool:
		f.SetBool(!f.Bool())
	case kind == reflect.String && f.tag.Get("enum") != "" && !g.oneIn(4):
		f.SetString(pick(g.Rand, strings.Split(f.tag.Get("enum"), ",")))
	case kind == reflect.String:
		f.SetString(g.text(f.String()))
	case kind == reflect.Slice:
		f.Set(g.list(f))
	case kind == reflect.Map:
		f.Set(g.table(f))
	case kind == reflect.Array && f.Len() > 0:
		g.mutate(field{Value: f.Index(g.IntN(f.Len()))})
	case kind == reflect.Pointer:
		f.Set(reflect.New(f.Type().Elem()))
	case kind == reflect.Struct && f.NumField() > 0:
		if s := f.Type().Field(g.IntN(f.NumField())); s.IsExported() {
			g.mutate(field{f.FieldByIndex(s.Index), s.Name, s.Tag})
		}
	}
}

// borrow sets a field to a value that a field of its name had elsewhere, and reports whether there was one.
func (g *generator) borrow(f field) bool {
	values := pick(g.Rand, []*dictionary{&g.live, &g.values}).fields.lists[f.key()]
	if len(values) > 0 {
		f.Set(pick(g.Rand, values))
	}
	return len(values) > 0
}

// integer returns a number near old, or near a limit of its type. For an unsigned type, -1 is the maximum.
func (g *generator) integer(old int64, bits int) int64 {
	largest := int64(math.MaxInt64) >> (64 - bits)
	near := g.Int64N(3) - 1
	return pick(g.Rand, []int64{
		-1, 1, old - 1, old + 1, -old, old + g.Int64N(1000),
		largest, largest, largest - g.Int64N(100), -largest - 1, -largest,
		1<<g.IntN(bits) + near, int64(math.Pow10(g.IntN(19))) + near,
	})
}

// length returns a length of up to 2^bits + 1 that is at or near a power of two, where limits tend to be.
func (g *generator) length(bits int) int { return 1<<g.IntN(bits+1) + g.IntN(3) - 1 }

// text returns a variation of a string. Most variations keep its structure, so that they pass a check of the syntax.
func (g *generator) text(old string) string {
	if shape(old) != "" && g.oneIn(3) {
		return g.crossover(old)
	}
	from, to := g.span(old)
	other := g.values.names.pick(g.Rand)
	start, end := g.span(other)
	part := other[start:end]
	switch g.IntN(12) {
	case 0:
		return other
	case 1:
		return part
	case 2:
		return old[:from] + old[to:]
	case 3:
		return pick(g.Rand, []string{strings.ToUpper(old), strings.ToLower(old), old + old})
	case 4:
		part = strings.Repeat(pick(g.Rand, []string{"x", "é", "9"}), g.length(17))
	case 5:
		part = string(pick(g.Rand, []rune("\x00\x00\x01\n\t\x7f !\"#$%&'*+,-./:;<=>?@[\\]^_{|}~é\u2028\ufffd\U0010ffff")))
	case 6:
		part = strconv.FormatInt(g.integer(0, 64), 10)
	}
	if g.oneIn(2) {
		from = to // inserts the part, and replaces nothing
	}
	return old[:from] + part + old[to:]
}

// crossover combines one segment of a name with the same segment of a name that has as many segments. A user's name thus
// becomes an internal name, or contains one. The name must have a separator.
func (g *generator) crossover(name string) string {
	separator := string(pick(g.Rand, []rune(shape(name))))
	segments := strings.Split(name, separator)
	shapes := slices.DeleteFunc(slices.Clone(g.values.names.keys), func(s string) bool {
		return strings.Count(s, separator) != len(segments)-1
	})
	if len(shapes) == 0 {
		return name + separator
	}
	i := g.IntN(len(segments))
	other := strings.Split(pick(g.Rand, g.values.names.lists[pick(g.Rand, shapes)]), separator)[i]
	segments[i] = pick(g.Rand, []string{other, segments[i] + other, other + segments[i]})
	return strings.Join(segments, separator)
}

// span returns the offsets of up to four adjacent words and separators in a name.
func (g *generator) span(name string) (from, to int) {
	offsets := boundaries(name)
	i := g.IntN(max(1, len(offsets)-1))
	return offsets[i], offsets[min(i+1+g.IntN(4), len(offsets)-1)]
}

// list returns a shortened, reordered, edited or extended copy of a slice.
func (g *generator) list(f field) reflect.Value {
	n := f.Len()
	list := reflect.AppendSlice(reflect.MakeSlice(f.Type(), 0, n), f.Value)
	switch choice := g.IntN(7); {
	case n == 0 || choice < 2:
		return reflect.Append(list, g.element(f, f.Type().Elem()))
	case choice == 2:
		return list.Slice(0, g.IntN(n))
	case choice == 3:
		g.Shuffle(n, reflect.Swapper(list.Interface()))
	case choice == 4:
		g.mutate(field{list.Index(g.IntN(n)), f.name, f.tag})
	case choice == 5:
		return reflect.Append(list, list.Index(g.IntN(n)))
	default:
		// The product of two extreme lengths would only exhaust the test's memory.
		for target := min(g.length(14), 4*n*requestMax/g.size); list.Len() < target; {
			list = reflect.Append(list, list.Index(g.IntN(n)))
		}
	}
	return list
}

// table returns a copy of a map with one entry added or changed.
func (g *generator) table(f field) reflect.Value {
	table, keys := reflect.MakeMap(f.Type()), sortedKeys(f.Value)
	for _, key := range keys {
		table.SetMapIndex(key, f.MapIndex(key))
	}
	key := g.element(f, f.Type().Key())
	if len(keys) > 0 && g.oneIn(2) {
		key = pick(g.Rand, keys)
	}
	table.SetMapIndex(key, g.element(f, f.Type().Elem()))
	return table
}

// element returns a new value of type t for the collection f.
func (g *generator) element(f field, t reflect.Type) reflect.Value {
	e := field{reflect.New(t).Elem(), f.name, f.tag}
	if !g.borrow(e) || g.oneIn(2) {
		g.mutate(e)
	}
	return e.Value
}
