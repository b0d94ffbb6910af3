package explain

import (
	"slices"
	"strings"
	"unicode"
)

// A field is a string, number or boolean in a JSON body. The elements of an array have the array's name. Names are in
// lower case.
type field struct {
	name, value string
	quoted      bool
}

// objects returns the fields of each object in a JSON text, without the fields of nested objects and without "type". The
// text may be cut off.
func objects(text string) (all [][]field) {
	type level struct {
		object int // index in all
		name   string
	}
	var stack []level
	add := func(value string, quoted bool) {
		if n := len(stack); n > 0 && stack[n-1].name != "type" {
			top := stack[n-1]
			all[top.object] = append(all[top.object], field{top.name, value, quoted})
		}
	}
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '{':
			stack, all = append(stack, level{object: len(all)}), append(all, nil)
		case c == '}' && len(stack) > 0:
			stack = stack[:len(stack)-1]
		case c == '"':
			start := i + 1
			for i++; i < len(text) && text[i] != '"'; i++ {
				if text[i] == '\\' {
					i++
				}
			}
			if i >= len(text) {
				return all
			}
			if strings.HasPrefix(strings.TrimLeft(text[i+1:], " "), ":") && len(stack) > 0 {
				stack[len(stack)-1].name = strings.ToLower(text[start:i])
			} else {
				add(text[start:i], true)
				all = append(all, embedded(text[start:i])...)
			}
		case c == '-' || c >= '0' && c <= '9' || c == 't' || c == 'f':
			n := strings.IndexAny(text[i:], ",]} ")
			if n < 0 {
				return all
			}
			add(text[i:i+n], false)
			i += n - 1
		}
	}
	return all
}

// embedded returns the objects of a JSON text that is the content of a JSON string. Logs often hold commands in that form.
func embedded(content string) [][]field {
	if !strings.HasPrefix(content, `{\"`) {
		return nil
	}
	all := objects(strings.ReplaceAll(content, `\"`, `"`))
	for i := range all {
		all[i] = slices.DeleteFunc(all[i], func(f field) bool { return strings.Contains(f.value, `"`) })
	}
	return all
}

// words splits a text into names and numbers. A name may contain the punctuation of keys and ids: "EU1/hot-7".
func words(text string) []string {
	all := strings.FieldsFunc(text, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("/-_@.", r)
	})
	for i, w := range all {
		all[i] = strings.Trim(w, ".")
	}
	return all
}

// mentions reports whether the text contains the name, other than as a part of a longer name or number.
func mentions(text, name string) bool { return position(text, name) >= 0 }

// position returns the index at which a text first mentions a name, or -1.
func position(text, name string) int {
	inName := func(c byte) bool { return c == '_' || unicode.IsLetter(rune(c)) || unicode.IsDigit(rune(c)) }
	for from := 0; name != ""; {
		i := strings.Index(text[from:], name)
		if i < 0 {
			break
		}
		start, end := from+i, from+i+len(name)
		if (start == 0 || !inName(text[start-1])) && (end == len(text) || !inName(text[end])) {
			return start
		}
		from = start + 1
	}
	return -1
}
