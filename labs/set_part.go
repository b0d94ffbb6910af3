package labs

// A Share identifies one of the consecutive parts into which a range of seeds is split (lab run --part). It is saved
// with the part's results, so that a missing part can be detected when the parts are added up.
type Share struct {
	Number int    `json:"number"` // from 1 to Of
	Of     int    `json:"of"`     // the number of parts
	Seed   uint64 `json:"seed"`   // the first seed of the whole range
	Seeds  int    `json:"seeds"`  // the number of seeds in the whole range
}
