package cdn

import (
	"bytes"
	"fmt"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"
)

// PartSize is the size of a part, and MostSize is the maximum size of a body, both in bytes. Founding is the number of
// objects that exist at the start, named n1 to n500.
const (
	PartSize = 4 << 10
	MostSize = 32 << 10
	Founding = 500
	line     = 64 // bytes in one line of a body; each line identifies its body
)

// A Header is the metadata of one version of an object.
type Header struct {
	Version int      `json:"version"`
	Size    int      `json:"size"`
	Varies  bool     `json:"varies,omitempty"` // the body depends on the language
	Private bool     `json:"private,omitempty"`
	Tags    []string `json:"tags,omitempty"`
}

// A share is a subset of the initial objects. The object with number n belongs to the share if n%by == rest.
type share struct{ by, rest int }

func (s share) has(n int) bool { return n%s.by == s.rest }

var (
	films    = share{3, 0} // films are large; all other objects are pages
	news     = share{50, 2}
	varying  = share{4, 1}
	personal = share{10, 7}
)

// Parameters for the sizes of the initial objects, in bytes. The sizes are spread evenly over a range above the
// minimum.
const (
	pageLeast, pageStep, pageRange = 1 << 10, 769, 3 << 10
	filmLeast, filmStep, filmRange = 5 << 10, 1543, 27 << 10
)

// Founded returns the initial header of an object. Its version is 0 if the object does not exist at the start.
func Founded(name string) Header {
	n, err := strconv.Atoi(strings.TrimPrefix(name, "n"))
	if err != nil || n < 1 || n > Founding || name != Name(n) {
		return Header{}
	}
	h := Header{Version: 1, Size: pageLeast + n*pageStep%pageRange, Varies: varying.has(n), Private: personal.has(n), Tags: []string{"page"}}
	if films.has(n) {
		h.Size, h.Tags = filmLeast+n*filmStep%filmRange, []string{"film"}
	}
	if news.has(n) {
		h.Tags = append(h.Tags, "news")
	}
	return h
}

// Name returns the name of the initial object with the number n.
func Name(n int) string { return "n" + strconv.Itoa(n) }

// For returns lang and user, each replaced with "" if the body does not depend on it.
func (h Header) For(lang, user string) (string, string) {
	if !h.Varies {
		lang = ""
	}
	if !h.Private {
		user = ""
	}
	return lang, user
}

// has reports whether a purge applies to an object with the header h.
func (p Purge) has(name string, h Header) bool {
	return p.All || p.Name == name || p.Tag != "" && slices.Contains(h.Tags, p.Tag)
}

// Body returns the byte range [from, to) of an object's body. Each line of a body names its object, version, language,
// user and offset.
func Body(name string, version int, lang, user string, from, to int) string {
	if from >= to {
		return ""
	}
	var buf [2 * line]byte
	head := fmt.Appendf(buf[:0], "%s v%d %s %s ", name, version, lang, user)
	if len(head) > line-8 {
		head = bytes.ToValidUTF8(head[:line-8], nil) // messages and disk records must be valid UTF-8
	}
	first := from / line
	text := make([]byte, 0, to-first*line+line)
	for at := first * line; at < to; at += line {
		text = append(text, head...)
		text = strconv.AppendInt(text, int64(at), 10)
		for len(text) < at-first*line+line-1 {
			text = append(text, '.')
		}
		text = append(text, '\n')
	}
	return string(text[from-first*line : to-first*line])
}

// etag returns the entity tag of p's body: a hash of the object's name, version, language and user.
func etag(p *Part) string {
	h := fnv.New32a()
	fmt.Fprint(h, p.Name, " ", p.Version, " ", p.Lang, " ", p.User)
	return strconv.FormatUint(uint64(h.Sum32()), 16)
}
