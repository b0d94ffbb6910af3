package multicloud

import (
	"encoding/json"
	"slices"

	"faultlab/nodes"
)

// A disk holds a provider's log, and its durable state other than the instances.
type disk struct {
	log    nodes.Log
	names  int
	tokens []token
	strays []Strayed // the Stray requests that have been executed
	found  *cloud    // the state that a restart would recover: see checkDisk
}

// A token records the idempotency token of a create call, so that a retry of the call creates no second instance.
type token struct {
	ID   string   `json:"id"`
	Body Instance `json:"body"`
	Name string   `json:"name"`
}

// A record is one change of a provider's durable state.
type record struct {
	Instance *Instance `json:"instance,omitempty"` // a new instance, or the new state of the one with that name
	Names    int       `json:"names,omitempty"`
	Dropped  string    `json:"dropped,omitempty"`
	Stray    *Strayed  `json:"stray,omitempty"`
	Token    *token    `json:"token,omitempty"`
}

// recover replays the provider's log. The lifetime of each recovered idempotency token (tokenFor) starts again.
func (c *cloud) recover(env nodes.Env) {
	c.log = env.Disk().Log("cloud")
	_, _, records, err := c.log.Read()
	if err != nil {
		panic("multicloud: " +
			"read a provider's state from disk: " + err.Error()) // no fault damages a group's only disk
	}
	for _, data := range records {
		c.redo(data)
		c.checkDisk(data)
	}
	for _, t := range c.tokens {
		env.After(tokenFor, "token "+t.ID)
	}
}

func (c *cloud) redo(data []byte) {
	var r record
	if err := json.Unmarshal(data, &r); err != nil {
		panic("multicloud: decode a provider's record on disk: " + err.Error()) // the disk layer verifies checksums
	}
	c.names = max(c.names, r.Names)
	c.instances = slices.DeleteFunc(c.instances, func(i Instance) bool { return i.Name == r.Dropped })
	if r.Instance != nil {
		if i := c.find(r.Instance.Name); i != nil {
			*i = *r.Instance
		} else {
			c.instances = append(c.instances, *r.Instance)
		}
	}
	if r.Stray != nil {
		c.strays = append(c.strays, *r.Stray)
	}
	if r.Token != nil {
		c.learn(*r.Token)
	}
}

// keep appends a record to the provider's log, and syncs it before the provider sends any message.
func (c *cloud) keep(env nodes.Env, r record) {
	data, err := json.Marshal(r)
	if err != nil {
		panic(err) // a record holds only plain values
	}
	c.log.Append(data)
	env.Disk().Sync()
	c.checkDisk(data)
	if r.Token != nil {
		env.After(tokenFor, "token "+r.Token.ID)
	}
}

func (c *cloud) token(id string) *token {
	for i := range c.tokens {
		if c.tokens[i].ID == id {
			return &c.tokens[i]
		}
	}
	return nil
}

func (c *cloud) learn(t token) {
	c.tokens = slices.DeleteFunc(c.tokens, func(o token) bool { return o.ID == t.ID })
	c.tokens = append(c.tokens, t)
}

// know durably records the token of a create call that created no instance. It ignores an empty token.
func (c *cloud) know(env nodes.Env, t token) {
	if t.ID != "" {
		c.learn(t)
		c.keep(env, record{Token: &t})
	}
}
