package cmd

import (
	"errors"
	"strconv"
	"strings"
)

// seedFlag is the value of --seed: a number, "next", or a commit hash, which gives each build of a project different
// seeds.
type seedFlag struct{ f *runFlags }

func (s seedFlag) String() string {
	if s.f == nil {
		return ""
	}
	return strconv.FormatUint(s.f.seed, 10)
}

// Type returns the type name that help and error messages use.
func (s seedFlag) Type() string { return "uint64" }

func (s seedFlag) Set(text string) (err error) {
	text = strings.ToLower(strings.TrimSpace(text))
	if s.f.next = text == "next"; s.f.next {
		return nil
	}
	if s.f.seed, err = strconv.ParseUint(text, 10, 64); err == nil {
		return nil
	}
	const short = 7 // digits of the shortest hash that git prints
	if len(text) < short || len(text) > 64 || strings.Trim(text, "0123456789abcdef") != "" {
		return errors.New("invalid seed")
	}
	s.f.seed, err = strconv.ParseUint(text[:short], 16, 64)
	return err
}
