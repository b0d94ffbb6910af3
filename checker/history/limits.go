package history

// Input limits that apply to all history formats. Each limit has an error message that states it.
const (
	// sizeMax is the maximum size of a line or an event, in bytes after decompression.
	sizeMax        = 64 << 20
	wantShortLine  = "a line within the limit of 64 MiB"
	wantShortEvent = "an event within the limit of 64 MiB"

	// elementsMax is the maximum number of elements in a collection. A parsed element takes far more memory than its
	// text.
	elementsMax     = 4_000_000
	wantFewElements = "a collection within the limit of 4,000,000 elements"

	// depthMax is how deeply values may nest, so that no file can exhaust the stack.
	depthMax    = 1000
	wantShallow = "a value that is nested less deeply: the limit is 1,000 levels"

	// digitsMax is the maximum length of a number. Parsing time grows with the square of the length.
	digitsMax  = 10_000
	wantDigits = "a number of fewer digits: the limit is 10,000"
)
