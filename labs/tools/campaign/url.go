package campaign

import (
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// scheme matches the scheme of a URL. The NATS client also accepts a URL without one.
var scheme = regexp.MustCompile(`^\s*[a-zA-Z]+://`)

// Redact returns a comma-separated list of server URLs without tokens, user names, passwords and queries. The URLs
// need not be valid.
func Redact(urls string) string {
	var kept []string
	open := 0 // kept[open:] may be the start of a secret that contains a comma
	for entry := range strings.SplitSeq(urls, ",") {
		prefix := scheme.FindString(entry)
		at := strings.LastIndexByte(entry, '@')
		switch {
		case prefix != "":
			open = len(kept)
		case at >= 0 && open < len(kept):
			prefix, kept = scheme.FindString(kept[open]), kept[:open]
		}
		if at >= 0 {
			entry, open = prefix+entry[at+1:], len(kept)+1
		}
		entry, _, _ = strings.Cut(entry, "?")
		kept = append(kept, entry)
	}
	return strings.Join(kept, ",")
}

// checkURLs rejects URLs that the NATS client would misread. The returned error contains no credentials. The client's
// own errors would quote the URL, or a part of the token that it took for the host.
func checkURLs(urls string) error {
	for entry := range strings.SplitSeq(urls, ",") {
		entry = strings.TrimSpace(entry)
		if !strings.Contains(entry, "://") {
			entry = "nats://" + entry
		}
		u, err := url.Parse(entry)
		switch {
		case err != nil, strings.Contains(u.Path+u.RawQuery+u.Fragment, "@"):
			return fmt.Errorf("%s: invalid URL: check the host and the port, and percent-encode spaces and / ? # %% , "+
				"in a token or password", Redact(urls))
		case !slices.Contains([]string{"nats", "tls", "ws", "wss"}, u.Scheme):
			return fmt.Errorf("%s: a NATS URL has the form nats://HOST:4222; the scheme may also be tls, ws or wss",
				Redact(urls))
		}
	}
	return nil
}
