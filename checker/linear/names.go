package linear

// A names table assigns numbers to strings, from 0 in insertion order. Most strings are short, and a short string is
// packed into the table's key, which avoids a string comparison.
type names struct {
	slots []slot // open addressing: a power of two, at most half full
	long  map[string]int32
	n     int32
}

type slot struct {
	key    uint64 // 0 is a free slot
	number int32
}

// newNames returns a table with room for n names.
func newNames(n int) *names {
	size := 16
	for size < 2*n {
		size *= 2
	}
	return &names{slots: make([]slot, size), long: map[string]int32{}}
}

// pack encodes a string of up to 7 bytes as a unique nonzero number. ok is false for a longer string.
func pack(s string) (key uint64, ok bool) {
	if len(s) > 7 {
		return 0, false
	}
	for i := range len(s) {
		key = key<<8 | uint64(s[i])
	}
	return key<<8 | uint64(len(s)+1), true
}

func (t *names) find(key uint64) *slot {
	mask := uint64(len(t.slots) - 1)
	for at := mix(key, 0x9e3779b97f4a7c15) & mask; ; at = (at + 1) & mask {
		if s := &t.slots[at]; s.key == key || s.key == 0 {
			return s
		}
	}
}

// put returns the number of a name, and whether the name is new. The caller must not exceed the table's capacity.
func (t *names) put(name string) (number int32, fresh bool) {
	if key, ok := pack(name); ok {
		s := t.find(key)
		if s.key == key {
			return s.number, false
		}
		*s = slot{key, t.n}
	} else if old, ok := t.long[name]; ok {
		return old, false
	} else {
		t.long[name] = t.n
	}
	t.n++
	return t.n - 1, true
}

// get returns the number of a name, and whether the name is present.
func (t *names) get(name string) (int32, bool) {
	if key, ok := pack(name); ok {
		s := t.find(key)
		return s.number, s.key != 0
	}
	number, ok := t.long[name]
	return number, ok
}
