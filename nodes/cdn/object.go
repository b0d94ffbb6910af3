package cdn

import (
	"bytes"
	"fmt"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"
)

// Objects are sent in parts of PartSize bytes, have MostSize at most, and Founding of them are there at first: n1 to n500.
const (
	PartSize = 4 << 10
	MostSize = 32 << 10
	Founding = 500
	line     = 64 // bytes of a body that say whose it is
)

// A Header is what is known of a version beside its body.
type Header struct {
	Version int      `json:"version"`
	Size    int      `json:"size"`
	Varies  bool     `json:"varies,omitempty"` // there is a body for each language
	Private bool     `json:"private,omitempty"`
	Tags    []string `json:"tags,omitempty"`
}

// A share of the founding objects are those whose number leaves a rest when it is divided.
type share struct{ by, rest int }

func (s share) has(n int) bool { return n%s.by == s.rest }

var (
	films    = share{3, 0} // they are large, and the others pages
	news     = share{50, 2}
	varying  = share{4, 1}
	personal = share{10, 7}
)

// Sizes are spread evenly from the least on.
const (
	pageLeast, pageStep, pageRange = 1 << 10, 769, 3 << 10
	filmLeast, filmStep, filmRange = 5 << 10, 1543, 27 << 10
)

// Founded returns the header of an object as it is at first, with version 0 if there is none.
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

// Name is that of a founding object.
func Name(n int) string { return "n" + strconv.Itoa(n) }

// For returns the language and the user that a body is for: "" if it is for all.
func (h Header) For(lang, user string) (string, string) {
	if !h.Varies {
		lang = ""
	}
	if !h.Private {
		user = ""
	}
	return lang, user
}

// has says whether a purge is about an object.
func (p Purge) has(name string, h Header) bool {
	return p.All || p.Name == name || p.Tag != "" && slices.Contains(h.Tags, p.Tag)
}

// Body returns the bytes of a body from one place to another. Each of its lines says whose it is, and where it stands.
func Body(name string, version int, lang, user string, from, to int) string {
	if from >= to {
		return ""
	}
	var buf [2 * line]byte
	head := fmt.Appendf(buf[:0], "%s v%d %s %s ", name, version, lang, user)
	if len(head) > line-8 {
		head = bytes.ToValidUTF8(head[:line-8], nil) // messages and disk records cannot hold a part of a character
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

// etag names a version's body in one language.
func etag(p *Part) string {
	h := fnv.New32a()
	fmt.Fprint(h, p.Name, " ", p.Version, " ", p.Lang, " ", p.User)
	return strconv.FormatUint(uint64(h.Sum32()), 16)
}
