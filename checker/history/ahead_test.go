package history_test

import (
	"errors"
	"iter"
	"testing"

	"faultlab/checker/history"
)

// numbered has n operations, and then an error if there is one.
func numbered(n int, err error, read *int) iter.Seq2[history.Op, error] {
	return func(yield func(history.Op, error) bool) {
		for i := range n {
			*read++
			if !yield(history.Op{Index: i}, nil) {
				return
			}
		}
		if err != nil {
			yield(history.Op{}, err)
		}
	}
}

func TestReadAheadYieldsSameOperationsAndError(t *testing.T) {
	broken := errors.New("broken")
	for _, n := range []int{0, 1, 255, 256, 257, 10_000} {
		for _, err := range []error{nil, broken} {
			read, next := 0, 0
			var got error
			for op, err := range history.Ahead(numbered(n, err, &read)) {
				if got = err; err != nil {
					continue
				}
				if op.Index != next {
					t.Fatalf("of %d operations, %d came in place of %d", n, op.Index, next)
				}
				next++
			}
			if next != n || got != err {
				t.Errorf("of %d operations and the error %v came %d and %v", n, err, next, got)
			}
		}
	}
}

func TestReadAheadStopsWithItsConsumer(t *testing.T) {
	const n = 1_000_000
	read := 0
	ended := make(chan struct{})
	ops := func(yield func(history.Op, error) bool) {
		defer close(ended)
		numbered(n, nil, &read)(yield)
	}
	for op := range history.Ahead(ops) {
		if op.Index == 300 {
			break
		}
	}
	if <-ended; read == n {
		t.Errorf("all %d operations were read, and 300 used", n)
	}
}

func TestReadAheadPropagatesPanicToConsumer(t *testing.T) {
	defer func() {
		if bug := recover(); bug != "wrong" {
			t.Errorf("the panic was %v", bug)
		}
	}()
	for range history.Ahead(func(func(history.Op, error) bool) { panic("wrong") }) {
		t.Error("an operation came")
	}
	t.Error("nothing panicked")
}
