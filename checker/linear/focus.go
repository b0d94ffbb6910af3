package linear

import (
	"encoding/binary"
	"slices"
)

// A focus keeps a search of a joint model from multiplying the choices of objects that do not affect each other.
// All its methods accept nil, which stands for the search of a single object.
//
//   - A node tries only operations on the objects that matter for the due operation: its own object, and the objects of
//     the operations that operations on these are tied to. The others commute with all of them and return no earlier, so
//     they can wait.
//   - A dead end blames the objects that its nodes looked at. The search returns to the latest node that had a choice on
//     one of them (conflict-directed backjumping).
type focus struct {
	part   []int            // the object of each operation
	nodes  []focusNode      // one for each frame of the search
	blamed []int            // for the dead end that the search returns from; nil if there is none
	failed map[string][]int // the objects that are to blame, by the key of a node
	key    []byte           // of the current node
}

type focusNode struct {
	key     string
	objects []int // that the node has choices on
	blamed  []int // these, and those of the dead ends below the node
}

func newFocus(part func(in any) int, ops []Op) *focus {
	if part == nil {
		return nil
	}
	f := &focus{part: make([]int, len(ops)), failed: map[string][]int{}}
	for i := range ops {
		f.part[i] = part(ops[i].In)
	}
	return f
}

// unseen reports whether the search is visiting its current state for the first time.
func (s *searcher[S]) unseen() bool {
	f := s.focus
	if f == nil {
		return s.seen.add(s.stage, s.state, s.done)
	}
	f.key = binary.LittleEndian.AppendUint64(f.key[:0], uint64(s.stage)<<32|uint64(s.state))
	for _, word := range s.done {
		f.key = binary.LittleEndian.AppendUint64(f.key, word)
	}
	f.blamed = f.failed[string(f.key)]
	return f.blamed == nil
}

// refocus updates the focus when the search enters a new search node. The parameter due is the next operation to
// return. The parameter hopeless means that no choice on that operation's own object makes the operation possible.
func (s *searcher[S]) refocus(due int32, hopeless bool) {
	f := s.focus
	if f == nil {
		return
	}
	objects := []int{f.part[due]}
	for i := 0; i < len(objects) && !hopeless; i++ {
		for _, group := range [2][]int32{s.pending, s.open} {
			for _, x := range group {
				if f.part[x] == objects[i] && !s.free(x) {
					objects = withObject(objects, f.part[s.ties.after[x]])
				}
			}
		}
	}
	f.nodes = append(f.nodes, focusNode{string(f.key), objects, slices.Clip(objects)})
}

func withObject(objects []int, object int) []int {
	if slices.Contains(objects, object) {
		return objects
	}
	return append(objects, object)
}

// excludes reports whether the current search node postpones operation x.
func (f *focus) excludes(x int32) bool {
	return f != nil && !slices.Contains(f.nodes[len(f.nodes)-1].objects, f.part[x])
}

// together reports whether two operations are on one object.
func (f *focus) together(x, y int32) bool { return f == nil || f.part[x] == f.part[y] }

// skips reports whether backtracking can skip the latest search node, because none of that node's other choices can
// avoid the current dead end.
func (f *focus) skips() bool {
	if f == nil || f.blamed == nil {
		return false
	}
	node, blamed := &f.nodes[len(f.nodes)-1], f.blamed
	f.blamed = nil
	if !slices.ContainsFunc(node.objects, func(object int) bool { return slices.Contains(blamed, object) }) {
		node.blamed = blamed
		return true
	}
	for _, object := range blamed {
		node.blamed = withObject(node.blamed, object)
	}
	return false
}

// leave records that the latest search node is a dead end.
func (f *focus) leave() {
	if f == nil {
		return
	}
	node := f.nodes[len(f.nodes)-1]
	f.nodes, f.blamed, f.failed[node.key] = f.nodes[:len(f.nodes)-1], node.blamed, node.blamed
}

// stored returns the number of search nodes in memory.
func (f *focus) stored() int {
	if f == nil {
		return 0
	}
	return len(f.failed) + len(f.nodes)
}
