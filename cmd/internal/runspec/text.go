package runspec

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/flagtext"
	"faultlab/labs"
)

// This file converts the fields of a Spec to and from text.

// Names returns the names of the fields that have one of the properties.
func Names(class Class) (names []string) {
	for _, f := range new(Spec).fields(&labs.Options{}) {
		if f.class&class != 0 {
			names = append(names, f.name)
		}
	}
	return names
}

// Bind defines a flag for each named field, or without names for all fields. The current values are the defaults.
func (s *Spec) Bind(flags *pflag.FlagSet, names ...string) {
	for _, f := range s.fields(&labs.Options{}) {
		if names != nil && !slices.Contains(names, f.name) {
			continue
		}
		if added := flags.VarPF(flag{f, s}, f.name, "", f.help); f.Type() == "bool" {
			added.NoOptDefVal = "true"
		}
	}
}

// Bound returns the Spec that [Spec.Bind] has bound to the flag --on, as it was parsed.
func Bound(flags *pflag.FlagSet) Spec { return *flags.Lookup("on").Value.(flag).spec }

// Given reports whether a flag or [Spec.Parse] has set the named field.
func (s Spec) Given(name string) bool { return slices.Contains(s.given, name) }

// Parse sets a field as its flag would. It refuses the fields that only a command line may set.
func (s *Spec) Parse(name, text string) error {
	var known []string
	for _, f := range s.fields(&labs.Options{}) {
		switch {
		case f.class&Typed != 0:
		case f.name != name:
			known = append(known, f.name)
		case flag{f, s}.Set(text) != nil:
			return fmt.Errorf("%s: expected %s, not %q", name, usage.Expected(f.Type()), text)
		default:
			return nil
		}
	}
	return errors.New(usage.Unknown("flag", name, known))
}

// Flags yields the name and text of each field that has a value and none of the omitted properties.
func (s Spec) Flags(omit Class) iter.Seq2[string, string] {
	return func(yield func(name, text string) bool) {
		for _, f := range s.fields(&labs.Options{}) {
			if text := f.String(); f.class&omit == 0 && text != "" && !yield(f.name, text) {
				return
			}
		}
	}
}

// Words returns the flags and the arguments after "--" as the words of a command line.
func (s Spec) Words() (words []string) {
	for _, f := range s.fields(&labs.Options{}) {
		if text := f.String(); text != "" && f.Type() == "bool" {
			words = append(words, "--"+f.name)
		} else if text != "" {
			words = append(words, "--"+f.name, text)
		}
	}
	if len(s.Args) > 0 {
		words = append(words, "--")
	}
	return append(words, s.Args...)
}

// Compare returns an error that names the first field in which two results of [Spec.Flags] differ.
func Compare(a, b map[string]string) error {
	for _, f := range new(Spec).fields(&labs.Options{}) {
		if x, y := a[f.name], b[f.name]; x != y {
			return fmt.Errorf("their --%s differs: %s and %s", f.name, cmp.Or(x, "the default"), cmp.Or(y, "the default"))
		}
	}
	return nil
}

// Type returns pflag's name for the type of the field.
func (f field) Type() string {
	t := reflect.TypeOf(f.value).Elem()
	if t.Kind() == reflect.Slice {
		return t.Elem().Name() + "Slice"
	}
	return strings.ToLower(t.Name())
}

// String returns the value as text. That is "" for a zero value, except for the seed.
func (f field) String() string {
	value := reflect.ValueOf(f.value).Elem()
	if value.IsZero() && f.name != "seed" {
		return ""
	}
	switch v := value.Interface().(type) {
	case time.Duration:
		return phrase.Duration(v)
	case []string:
		return flagtext.Join(v)
	case []uint64:
		return strings.ReplaceAll(strings.Trim(fmt.Sprint(v), "[]"), " ", ",")
	}
	return fmt.Sprint(value)
}

// A flag is a field of one Spec as a pflag.Value.
type flag struct {
	field
	spec *Spec
}

// Set parses a value. The first value of a list replaces its default, and further values are appended.
func (f flag) Set(text string) (err error) {
	if !f.spec.Given(f.name) {
		reflect.ValueOf(f.value).Elem().SetZero()
		f.spec.given = append(slices.Clip(f.spec.given), f.name) // a copy of the Spec keeps its own list
	}
	switch v := f.value.(type) {
	case *string:
		*v = text
	case *bool:
		*v, err = strconv.ParseBool(text)
	case *int:
		n, err := strconv.ParseInt(text, 0, 0)
		*v = int(n)
		return err
	case *time.Duration:
		*v, err = time.ParseDuration(text)
	case *uint64:
		return f.spec.parseSeed(strings.ToLower(strings.TrimSpace(text)))
	case *[]string:
		return (*List)(v).Set(text)
	case *[]uint64:
		for _, word := range flagtext.Split(text) {
			seed, wrong := strconv.ParseUint(strings.TrimSpace(word), 10, 64)
			*v = append(*v, seed)
			err = cmp.Or(err, wrong)
		}
	}
	return err
}

// parseSeed accepts a number, "next", or a commit hash, which gives each build of a project different seeds.
func (s *Spec) parseSeed(text string) (err error) {
	const short = 7 // digits of the shortest hash that git prints
	s.Next = text == "next"
	s.Seed, err = strconv.ParseUint(text, 10, 64)
	isHash := len(text) >= short && len(text) <= 64 && strings.Trim(text, "0123456789abcdef") == ""
	if s.Next {
		s.Seed, err = 1, nil
	} else if err != nil && isHash {
		s.Seed, err = strconv.ParseUint(text[:short], 16, 64)
	}
	return err
}

// A List is a pflag.Value like a string slice, except that an item may contain quotes.
type List []string

// String returns the text from which Set parses the items.
func (l *List) String() string { return flagtext.Join(*l) }

// Type returns pflag's name for the type.
func (*List) Type() string { return "stringSlice" }

// Set appends the items of a comma-separated text.
func (l *List) Set(text string) error {
	*l = slices.Concat(*l, flagtext.Split(text))
	return nil
}
