package history

// The limits of every reader. Each has a message that states it.
const (
	// sizeMax is the size of a line or an event, in bytes after decompression.
	sizeMax        = 64 << 20
	wantShortLine  = "a line within the limit of 64 MiB"
	wantShortEvent = "an event within the limit of 64 MiB"

	// elementsMax is the number of elements of a collection. Each takes far more memory than its text.
	elementsMax     = 4_000_000
	wantFewElements = "a collection within the limit of 4,000,000 elements"

	// depthMax is how deeply values may nest, so that no file can exhaust the stack.
	depthMax    = 1000
	wantShallow = "a value that is nested less deeply: the limit is 1,000 levels"

	// digitsMax is the length of a number. Parsing takes time that grows with the square of the length.
	digitsMax  = 10_000
	wantDigits = "a number of fewer digits: the limit is 10,000"
)
