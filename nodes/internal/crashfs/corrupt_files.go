package crashfs

import (
	"bytes"
	"errors"
	"math/bits"
	"math/rand/v2"

	"faultlab/nodes/internal/words"
)

// This file chooses the file and the offset of a corruption.

// A Visit calls use with the contents of the file at a path.
type Visit func(path string, use func(Contents) error) error

// ApplyToOneOf damages one of the files, and returns its path and a description of the damage. Each class of paths is
// equally likely, and so is each file of a class, whatever its size; see [words.PathPattern]. It returns ErrUnsuitable
// if the corruption can change none of the files.
func (c Corruption) ApplyToOneOf(paths []string, visit Visit, random *rand.Rand) (description string, err error) {
	for _, path := range shuffledByClass(paths, random) {
		err := visit(path, func(f Contents) (err error) {
			description, err = c.applyToData(f, random)
			return err
		})
		if !errors.Is(err, ErrUnsuitable) {
			return path + ": " + description, err
		}
	}
	return "", ErrUnsuitable
}

// shuffledByClass returns the paths class by class. The classes and their paths are in random order.
func shuffledByClass(paths []string, random *rand.Rand) (shuffled []string) {
	var classes []string
	members := map[string][]string{}
	for _, path := range paths {
		class := words.PathPattern(path)
		if members[class] == nil {
			classes = append(classes, class)
		}
		members[class] = append(members[class], path)
	}
	for _, i := range random.Perm(len(classes)) {
		class := members[classes[i]]
		for _, j := range random.Perm(len(class)) {
			shuffled = append(shuffled, class[j])
		}
	}
	return shuffled
}

// applyToData damages f near the start of its data in 25% of the calls, near the end in 25%, and otherwise anywhere.
func (c Corruption) applyToData(f Contents, random *rand.Rand) (description string, err error) {
	const attempts = 16
	data, err := nonzeroSpans(f)
	if err != nil {
		return "", err
	}
	for i := 0; i < attempts && len(data) > 0; i++ {
		var at int64
		switch first, last := data[0], data[len(data)-1]; random.IntN(4) {
		case 0:
			at = first.start + smallOffset(first.length, random)
		case 1:
			at = last.start + last.length - 1 - smallOffset(last.length, random)
		default:
			span := data[random.IntN(len(data))]
			at = span.start + random.Int64N(span.length)
		}
		description, err = c.Apply(f, at, random)
		if !errors.Is(err, ErrUnsuitable) {
			return description, err
		}
	}
	return "", ErrUnsuitable
}

// smallOffset returns a number below n, on a logarithmic scale from 8 on.
func smallOffset(n int64, random *rand.Rand) int64 {
	return random.Int64N(min(n, 8<<random.IntN(1+bits.Len64(uint64(n/8)))))
}

// A dataSpan is a range of bytes within one page.
type dataSpan struct{ start, length int64 }

// nonzeroSpans returns the pages of f that hold more than zeros. Each span ends at the last nonzero byte of its page.
func nonzeroSpans(f Contents) (spans []dataSpan, err error) {
	size, err := f.Size()
	if err != nil {
		return nil, err
	}
	zeros, buffer := make([]byte, PageSize), make([]byte, PageSize)
	for _, page := range dataPages(f, 0, size) {
		data := buffer[:min(PageSize, size-page*PageSize)]
		if err := readAt(f, data, page*PageSize); err != nil {
			return nil, err
		}
		if !bytes.Equal(data, zeros[:len(data)]) {
			spans = append(spans, dataSpan{page * PageSize, int64(len(bytes.TrimRight(data, "\x00")))})
		}
	}
	return spans, nil
}
