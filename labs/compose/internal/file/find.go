package file

// Find returns the paths of the compose file and of the override file that Load reads for a folder. A path is "" if the
// folder has no such file.
func Find(dir string) (base, override string) {
	return firstFile(dir, standardNames), firstFile(dir, overrideNames)
}
