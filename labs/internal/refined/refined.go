// Package refined reads the link from the first page of lab explain to the page of the shrunk run.
package refined

import (
	"html"
	"io"
	"net/url"
	"regexp"
)

// link matches only a relative address, because a run folder is untrusted.
var link = regexp.MustCompile(`<link rel="next" href="(\.\./[^"]*/explain\.html)"/>`)

// Link returns the address of the page that refines the given page, and the same address as a slash-separated path. Both
// are relative to the page's folder, and both are "" if the page has no such link. The target may not exist.
func Link(page io.Reader) (address, path string) {
	const headBytes = 2048
	head, _ := io.ReadAll(io.LimitReader(page, headBytes)) // a page that cannot be read has no link
	match := link.FindSubmatch(head)
	if match == nil {
		return "", ""
	}
	address = html.UnescapeString(string(match[1]))
	path, err := url.PathUnescape(address)
	if err != nil {
		return "", ""
	}
	return address, path
}
