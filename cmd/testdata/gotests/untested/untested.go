// Package untested has no tests, and does not compile.
package untested

var _ = missing
