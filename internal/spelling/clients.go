package spelling

import (
	"fmt"
	"regexp"
	"strings"
)

var (
	// clientID matches the id of a client that lab created. A suffix follows an unknown outcome or a late reply.
	clientID = regexp.MustCompile(`^c(\d+)(?:\.\d+)?(?:\.late\d+)?$`)
	// clientMention matches a quoted string, or the word "client" and a name.
	clientMention = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|\bclient (\w(?:[\w./-]*\w)?)`)
	// numberedClient matches a result of [Client] for a client that lab created.
	numberedClient = regexp.MustCompile(`\bclient \d+\b`)
)

// IsClientID reports whether id has the form of a client that lab created, such as "c14" or "c14.8".
func IsClientID(id string) bool { return clientID.MatchString(id) }

// ClientNumber returns "14" for the ids "c14" and "c14.8", because a node may be called c14 too. It returns an id of
// another form unchanged.
func ClientNumber(id string) string { return clientID.ReplaceAllString(id, "$1") }

// Client returns "client 14" for the ids "c14" and "c14.8".
func Client(id string) string { return "client " + ClientNumber(id) }

// Clients returns "client 1", "clients 1, 2", or "9 clients" for a long list.
func Clients(ids []string) string {
	const most = 5
	switch {
	case len(ids) == 1:
		return Client(ids[0])
	case len(ids) > most:
		return fmt.Sprintf("%d clients", len(ids))
	}
	numbers := make([]string, len(ids))
	for i, id := range ids {
		numbers[i] = ClientNumber(id)
	}
	return "clients " + strings.Join(numbers, ", ")
}

// clientFault is nemesis.Client, the kind of fault whose targets are clients.
const clientFault = "client"

// Targets lists the targets of a fault of the given kind: "a1, a2" or "clients 1, 2".
func Targets(kind string, names []string) string {
	if kind == clientFault {
		return Clients(names)
	}
	return strings.Join(names, ", ")
}

// NumberClients changes each "client c14.8" in text to "client 14". It leaves quoted strings alone, because they are data.
func NumberClients(text string) string {
	return clientMention.ReplaceAllStringFunc(text, func(match string) string {
		if id, isClient := strings.CutPrefix(match, "client "); isClient {
			return Client(id)
		}
		return match
	})
}

// WithoutClientNumbers changes each "client 14" in text to "client", so that a search for values does not find 14.
func WithoutClientNumbers(text string) string { return numberedClient.ReplaceAllString(text, "client") }
