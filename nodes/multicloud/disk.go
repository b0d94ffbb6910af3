package multicloud

import (
	"encoding/json"
	"slices"

	"faultlab/nodes"
)

// A disk is what a provider keeps beside its instances.
type disk struct {
	log    nodes.Log
	names  int
	tokens []token
	strays []Strayed // that were asked for and done
	found  *cloud    // what a new life would find on it: see checkDisk
}

// A token is one that a call to create brought, so that the same call creates nothing more.
type token struct {
	ID   string   `json:"id"`
	Body Instance `json:"body"`
	Name string   `json:"name"`
}

// A record is a change of what a provider has.
type record struct {
	Instance *Instance `json:"instance,omitempty"` // in place of the one of that name
	Names    int       `json:"names,omitempty"`
	Dropped  string    `json:"dropped,omitempty"`
	Stray    *Strayed  `json:"stray,omitempty"`
	Token    *token    `json:"token,omitempty"`
}

// recover reads what this provider had. Its tokens are known for their whole time again.
func (c *cloud) recover(env nodes.Env) {
	c.log = env.Disk().Log("cloud")
	_, _, records, err := c.log.Read()
	if err != nil {
		panic("multicloud: " +
			"read a provider's state from disk: " + err.Error()) // no fault takes that from a group of one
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
		panic("multicloud: decode a provider's record on disk: " + err.Error()) // checksummed below us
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

// keep writes a change, and has it synced before anything leaves this provider.
func (c *cloud) keep(env nodes.Env, r record) {
	data, err := json.Marshal(r)
	if err != nil {
		panic(err) // plain values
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

// know remembers the token of a call.
func (c *cloud) know(env nodes.Env, t token) {
	if t.ID != "" {
		c.learn(t)
		c.keep(env, record{Token: &t})
	}
}
