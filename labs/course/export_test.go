package course

// Files returns the course with the default options. See [Options.Files].
func Files() map[string][]byte {
	all, err := Options{}.Files()
	if err != nil {
		panic(err)
	}
	return all
}

// New writes the course with the default options. See [Options.New].
func New(dir string) error { return Options{}.New(dir) }
