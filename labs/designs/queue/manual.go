package queue

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"faultlab/labs"
	q "faultlab/nodes/designs/queue"
)

// The load does not use the key "mine".
var manualRequests = []string{"send A/mine", "read A/mine"}

// Manual returns a send of one new value to a key, or a read of the key's first shard from its start.
func (w *workload) Manual(c *labs.Client, words []string) (labs.Request, error) {
	if len(words) != 2 || words[0] != "send" && words[0] != "read" {
		return labs.Request{}, errors.New("use send or read, followed by one key, as in send A/mine")
	}
	k := words[1]
	home, _, _ := strings.Cut(k, "/")
	if !slices.Contains(w.regions, home) || home == k {
		return labs.Request{}, fmt.Errorf("%s is not a key: start it with a region and a slash, as in A/mine", k)
	}
	r := labs.Request{Deadline: requestDeadline}
	switch {
	case w.rank(c)%2 == 1: // a consumer
	case words[0] == "send":
		value := fmt.Sprintf("%s-%d", c.ID, c.Number)
		r.Body = q.Send{Home: home, Key: k, Producer: producerOf(c) + "-by-hand", Number: c.Number, Values: []string{value}}
	default:
		r.Body = q.Read{Shard: q.First(home)[quarterOf(k)], Max: readMax}
	}
	return r, nil
}
