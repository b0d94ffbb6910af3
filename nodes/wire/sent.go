package wire

import (
	"fmt"
	"reflect"
)

// Sent counts bodies by their type.
type Sent map[reflect.Type]int

// Add counts one body.
func (s *Sent) Add(body any) {
	if *s == nil {
		*s = Sent{}
	}
	(*s)[reflect.TypeOf(body)]++
}

// Most returns a clause that names the most frequent message type, for the error about a node that sent too many
// messages. It returns "" if no message was sent.
func (s Sent) Most(c *Codec) string {
	most, n := "", 0
	for t, times := range s {
		name := fmt.Sprint(t)
		if c != nil && t != nil {
			if known, ok := c.Name(reflect.Zero(t).Interface()); ok {
				name = known
			}
		}
		if times > n || times == n && name < most {
			most, n = name, times
		}
	}
	if n == 0 {
		return ""
	}
	return "; its most frequent message is " + most
}
