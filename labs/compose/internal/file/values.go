package file

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/types"
	"go.yaml.in/yaml/v4"
)

const (
	maxDuration    = time.Hour // of every duration in x-lab, except max_clock_offset
	maxClockOffset = 365 * 24 * time.Hour
)

// A value is a part of x-lab. Its methods record a problem and return a zero value if the part has the wrong form. They
// return a zero value without a problem if the part is absent or null.
type value struct {
	*node
	field  string
	reader *settingsReader
}

func (v value) rejectf(format string, args ...any) {
	v.reader.problems = append(v.reader.problems, v.at.errorf("%s: %s", v.field, fmt.Sprintf(format, args...)))
}

func (v value) get(key string) value { return value{v.child(key), v.field + "." + key, v.reader} }

// either returns the value of a key that has two spellings.
func (v value) either(key, alias string) value {
	if v.child(alias) == nil {
		return v.get(key)
	}
	if v.child(key) != nil {
		v.get(alias).rejectf("the field means the same as %q: remove one of them", key)
	}
	return v.get(alias)
}

func (v value) list() (items []value) {
	for _, n := range v.items() {
		items = append(items, value{n, v.field, v.reader})
	}
	return items
}

// entries returns the values of a mapping whose keys the user chooses.
func (v value) entries() (entries []value) {
	const maxEntries = 100
	switch {
	case v.isNull():
	case v.kind != yaml.MappingNode:
		v.rejectf(`the value must be a mapping, with entries such as "name: value"`)
	case len(v.children) > maxEntries:
		v.rejectf("the mapping has more than the limit of %d entries", maxEntries)
	default:
		for _, n := range v.children {
			entries = append(entries, v.get(n.key))
		}
	}
	return entries
}

// synonyms maps each valid field name to the wrong names that users tend to write for it.
var synonyms = map[string]string{
	"concurrency": "clients workers", "fault": "type nemesis", "on": "node service services target targets",
	"for": "duration", "after": "at delay wait", "exec": "command run cmd", "command": "run exec cmd",
	"spare": "exclude skip", "workload": "model", "set": "env environment variables",
}

// only records a problem for each key of a mapping that is not among the known fields.
func (v value) only(known ...string) {
	for _, e := range v.entries() {
		if slices.Contains(known, e.key) || strings.HasPrefix(e.key, "x-") {
			continue
		}
		message := unknown("field", e.key, known)
		for _, k := range known {
			if slices.Contains(strings.Fields(synonyms[k]), e.key) {
				message = fmt.Sprintf("unknown field %q: did you mean %q?", e.key, k)
			}
		}
		value{e.node, v.field, v.reader}.rejectf("%s", message)
	}
}

// string returns a scalar with its variables replaced.
func (v value) string() string {
	if v.isNull() {
		return ""
	}
	if v.kind != yaml.ScalarNode {
		v.rejectf(`the value must be text, not a list or a mapping; text that contains ": " needs quotes`)
		return ""
	}
	text, err := interpolate(v.text, v.reader.variables)
	if err != nil {
		v.rejectf("%v", err)
	}
	return text
}

func (v value) strings() (texts []string) {
	for _, item := range v.list() {
		texts = append(texts, item.string())
	}
	return texts
}

// words returns the names in a list. Commas also separate names.
func (v value) words() (words []string) {
	for _, text := range v.strings() {
		words = append(words, splitNames(text)...)
	}
	return words
}

func splitNames(text string) []string { return strings.Fields(strings.ReplaceAll(text, ",", " ")) }

func (v value) bool() bool {
	switch text := v.string(); strings.ToLower(text) {
	case "true", "yes", "on":
		return true
	case "", "false", "no", "off":
	default:
		v.rejectf("%q must be true or false", text)
	}
	return false
}

func (v value) count(limit int) int {
	text := strings.TrimSpace(v.string())
	n, err := strconv.Atoi(text)
	if text != "" && (err != nil || n < 1 || n > limit) {
		v.rejectf("%q must be a whole number from 1 to %d", text, limit)
	}
	return n
}

// duration parses the value as a duration. The parameter is the minimum allowed.
func (v value) duration(least time.Duration) time.Duration { return v.durationIn(least, maxDuration) }

// durationIn is like duration with another maximum, which is a whole number of hours.
func (v value) durationIn(least, most time.Duration) time.Duration {
	text := v.string()
	d, err := time.ParseDuration(strings.Join(strings.Fields(strings.ToLower(text)), ""))
	switch {
	case text == "":
	case err != nil:
		v.rejectf("%q is not a duration: write a number and a unit (ms, s, m or h), such as 8s", text)
	case d < least || d > most:
		v.rejectf("%q must be from %v to %dh", text, least, most/time.Hour)
	}
	return d
}

// needsShell matches a command line that only a shell can run: operators, variables, globs, or a leading assignment.
var needsShell = regexp.MustCompile("[|&;<>()$`*?~\n]|^\\w+=")

// command returns a program and its arguments. A list is taken as it is. Text is split into words, unless it needs a
// shell.
func (v value) command() []string {
	if v.isNull() {
		return nil
	}
	var words types.ShellCommand
	if v.kind == yaml.SequenceNode {
		words = v.strings()
	} else if text := strings.TrimSpace(v.string()); needsShell.MatchString(text) {
		words = []string{"sh", "-c", text}
	} else if words.DecodeMapstructure(text) != nil {
		v.rejectf("%q has a quote that is not closed", text)
		return nil
	}
	if (len(words) == 0 || words[0] == "") && v.kind != yaml.MappingNode {
		v.rejectf("the command is empty")
	}
	return words
}

// json returns any value as JSON. Text that comes from a variable is a number or a boolean if it reads as one.
func (v value) json() json.RawMessage {
	var plain any = v.value
	switch _, isText := v.value.(string); {
	case v.kind == yaml.MappingNode:
		fields := map[string]json.RawMessage{}
		for _, e := range v.entries() {
			fields[e.key] = e.json()
		}
		plain = fields
	case v.kind == yaml.SequenceNode:
		items := []json.RawMessage{}
		for _, item := range v.list() {
			items = append(items, item.json())
		}
		plain = items
	case isText:
		text := v.string()
		if plain = text; text != v.text && json.Valid([]byte(text)) {
			plain = json.RawMessage(text)
		}
	}
	data, err := json.Marshal(plain)
	if err != nil {
		v.rejectf("%q is not a finite number", v.text)
		return json.RawMessage("null")
	}
	return data
}

// services returns the enabled services that a list of services and roles names, without duplicates. The list may also
// have the given keywords.
func (v value) services(keywords ...string) (services []string) {
	r := v.reader
	for _, item := range v.list() {
		for _, name := range splitNames(item.string()) {
			members, isRole := r.roles[name]
			if _, ok := r.project.Services[name]; ok || slices.Contains(keywords, name) {
				members = []string{name}
			} else if disabled, ok := r.project.DisabledServices[name]; ok {
				item.rejectf("%s", needsProfile(disabled))
			} else if !isRole {
				known := slices.Concat(r.project.ServiceNames(), slices.Sorted(maps.Keys(r.roles)), keywords)
				item.rejectf("%s", unknown("service or role", name, known))
			}
			for _, member := range members {
				if !slices.Contains(services, member) {
					services = append(services, member)
				}
			}
		}
	}
	return services
}

// servicesOfKey returns the services that the key of one of the mapping's entries names.
func (v value) servicesOfKey(e value) []string {
	return value{&node{at: e.at, kind: yaml.ScalarNode, text: e.key, value: e.key}, v.field, v.reader}.services()
}
