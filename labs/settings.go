package labs

import (
	"encoding/json"
	"maps"
	"slices"
)

// Settings are the settings of a server or the knobs of a design, by name. The zero Settings are the defaults.
// Two that are equal compare as equal, and so do the [Demands] that they are in.
type Settings struct {
	text string // as JSON, which has names in order
}

// NewSettings are the settings of a map; nil: the defaults.
func NewSettings(set map[string]string) Settings {
	if set == nil {
		return Settings{}
	}
	text, err := json.Marshal(set)
	if err != nil {
		panic(err) // texts can be written
	}
	return Settings{string(text)}
}

// Map returns the settings by name; nil: the defaults.
func (s Settings) Map() (set map[string]string) {
	if s.text == "" {
		return nil
	}
	if err := json.Unmarshal([]byte(s.text), &set); err != nil {
		panic(err) // NewSettings wrote it
	}
	return set
}

// Words returns the settings as "name=value", in the order of names.
func (s Settings) Words() (words []string) {
	set := s.Map()
	for _, name := range slices.Sorted(maps.Keys(set)) {
		words = append(words, name+"="+set[name])
	}
	return words
}
