package logs

import (
	"encoding/json"
	"slices"
	"strings"
)

// Readable reformats a JSON log line as plain text: the level, the message, and the other fields in their original
// order. It leaves out the time and the source location. A line that is not a JSON object is returned unchanged.
func Readable(line string) string {
	if !strings.HasPrefix(line, `{"`) || !json.Valid([]byte(line)) {
		return line
	}
	var level, message string
	var fields []string
	d := json.NewDecoder(strings.NewReader(line))
	_, _ = d.Token() // the line is a valid object, so no step can fail
	for d.More() {
		token, _ := d.Token()
		var raw json.RawMessage
		_ = d.Decode(&raw)
		key, value := token.(string), string(raw)
		_ = json.Unmarshal(raw, &value) // a value of another type stays JSON
		switch strings.ToLower(strings.TrimPrefix(key, "@")) {
		case "level", "lvl", "severity":
			level = strings.ToLower(value) + ":"
		case "msg", "message":
			message = value
		case "ts", "time", "timestamp", "caller":
		default:
			if value == "" || strings.ContainsAny(value, " \t\n") {
				value = string(raw)
			}
			fields = append(fields, key+"="+value)
		}
	}
	if message == "" {
		return line
	}
	return strings.TrimSpace(strings.Join(slices.Insert(fields, 0, level, message), " "))
}
