package machine

func describe(cpus int) string {
	if cpus == 1 {
		return "one"
	}
	return "many"
}

func unused() string { return "" }
