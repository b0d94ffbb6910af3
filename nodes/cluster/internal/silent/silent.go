// Package silent provides the observer that a runtime uses when its Spec has none.
package silent

import (
	"time"

	"faultlab/nodes"
)

// IfNil returns o, or an observer that discards everything if o is nil.
func IfNil(o nodes.Observer) nodes.Observer {
	if o == nil {
		return observer{}
	}
	return o
}

type observer struct{}

func (observer) Event(time.Duration, nodes.ID, any)  {}
func (observer) Reached(nodes.ID, string)            {}
func (observer) Log(time.Duration, nodes.ID, string) {}
