package multimaster

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"faultlab/labs"
	mm "faultlab/nodes/designs/multimaster"
)

// The load does not use the lists with the number 0.
var manualRequests = []string{"append A1/l0", "read A1/l0", "append A1/l0 B1/l0"}

// Manual returns one transaction that reads lists, or that appends a new value to each.
func (w *workload) Manual(c *labs.Client, words []string) (labs.Request, error) {
	verb, keys := words[0], words[1:]
	if verb != "read" && verb != "append" || len(keys) == 0 {
		return labs.Request{}, errors.New("use read or append, followed by one or more lists, as in append A1/l0")
	}
	for _, k := range keys {
		name, number, _ := strings.Cut(k, "/"+listKind)
		_, err := strconv.ParseUint(number, 10, 31)
		if err != nil || !slices.ContainsFunc(w.layout.Ranges, func(r *mm.Range) bool { return r.Name == name }) {
			return labs.Request{}, fmt.Errorf("%s is not a list: use a range, /l and a number, as in A1/l0", k)
		}
	}
	if verb == "read" {
		return w.request(c, look(keys)), nil
	}
	var ops []mm.Op
	for _, k := range keys {
		w.value++
		ops = append(ops, mm.Op{F: mm.Append, Key: k, Value: w.value})
	}
	w.retired = append(w.retired, keys...) // so that every client reads them back
	return w.request(c, ops), nil
}
