// Reads the data that pack.go writes.
