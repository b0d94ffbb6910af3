package main

func legacyCases() []func() { return nil }
