// Package pending holds the callbacks of a client's request on a real-time runtime.
package pending

// A Call is a request that has had no reply yet.
type Call struct {
	Done func(reply any, ok bool) // gets the reply or the timeout, and is nil afterwards
	Late func(reply any)          // gets a reply that follows the timeout; may be nil
}

// Answer delivers a reply, or the timeout if ok is false. It reports whether the call is complete.
func (c *Call) Answer(reply any, ok bool) (complete bool) {
	if done := c.Done; done != nil {
		c.Done = nil
		done(reply, ok)
	} else {
		c.Late(reply)
	}
	return ok || c.Late == nil
}
