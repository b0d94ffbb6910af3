package overlay

import (
	"errors"
	"regexp"
)

// This file makes each allocation one step. Go has allocators that are specialized by size. The compiler calls such an
// allocator directly if it knows the size, and mallocgc calls it otherwise.

const allocatorFile = "runtime/malloc_generated.go"

// mallocPrologue returns the change to mallocgc, which leaves the step to a specialized allocator if it calls one.
func mallocPrologue() prologue {
	return prologue{"runtime/malloc.go", "mallocgc",
		"if !sizeSpecializedMallocEnabled || size == 0 || size >= uintptr(len(mallocNoScanTable)) { labStep() }"}
}

// hookAllocators adds a step to each allocator in allocatorFile. Their names end with a size or a size class. The other
// functions of the file are slow paths that the allocators call.
func hookAllocators(text string) (string, error) {
	header := regexp.MustCompile(`(?m)^func mallocgc\w+\d\(.*\{$`)
	if !header.MatchString(text) {
		return "", errors.New("there is no allocator for a size class")
	}
	return header.ReplaceAllString(text, "$0 labStep();"), nil
}
