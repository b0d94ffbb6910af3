package multicloud

import (
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
)

// The messages of the three providers' APIs. The caller chooses the Number of a request, and the reply repeats it.
type (
	// RunInstance creates an instance at aws.
	RunInstance struct {
		Number      uint64 `json:"number"`
		Type        string `json:"instance_type"`
		Size        int    `json:"size"`
		ClientToken string `json:"client_token,omitempty"`
		Tag         string `json:"tag"`
	}
	// InstanceRun is the reply to RunInstance.
	InstanceRun struct {
		Number     uint64 `json:"number"`
		InstanceID string `json:"instance_id,omitempty"`
		Code       string `json:"code,omitempty"`
	}
	// TerminateInstance deletes an instance at aws.
	TerminateInstance struct {
		Number     uint64 `json:"number"`
		InstanceID string `json:"instance_id"`
	}
	// InstanceTerminated is the reply to TerminateInstance.
	InstanceTerminated struct {
		Number uint64 `json:"number"`
		Code   string `json:"code,omitempty"`
	}
	// DescribeInstances requests one page of the listing of aws.
	DescribeInstances struct {
		Number    uint64 `json:"number"`
		NextToken string `json:"next_token,omitempty"`
	}
	// Instances is the reply to DescribeInstances. NextToken is empty on the last page.
	Instances struct {
		Number    uint64     `json:"number"`
		Instances []Instance `json:"instances"`
		NextToken string     `json:"next_token,omitempty"`
		Code      string     `json:"code,omitempty"`
	}

	// PutResource creates an instance at azure, unless one with that name exists.
	PutResource struct {
		Number uint64            `json:"number"`
		Name   string            `json:"name"`
		Type   string            `json:"type_of"`
		SKU    int               `json:"sku"`
		Tags   map[string]string `json:"tags"`
	}
	// DeleteResource deletes an instance at azure.
	DeleteResource struct {
		Number uint64 `json:"number"`
		Name   string `json:"name"`
	}
	// GetOperation polls an asynchronous operation at azure.
	GetOperation struct {
		Number uint64 `json:"number"`
		ID     string `json:"id"`
	}
	// Operation is the reply to PutResource, DeleteResource and GetOperation.
	Operation struct {
		Number   uint64 `json:"number"`
		ID       string `json:"id"`
		Status   string `json:"status"` // InProgress, Succeeded or Failed
		Resource string `json:"resource,omitempty"`
		Error    string `json:"error,omitempty"`
	}
	// ListResources requests the listing of azure.
	ListResources struct {
		Number uint64 `json:"number"`
	}
	// Resources is the reply to ListResources.
	Resources struct {
		Number uint64     `json:"number"`
		Value  []Instance `json:"value"`
		Error  string     `json:"error,omitempty"`
	}

	// Insert creates an instance at gcp.
	Insert struct {
		Number    uint64 `json:"number"`
		RequestID string `json:"request_id"`
		Name      string `json:"name"`
		Kind      string `json:"kind"`
		Size      int    `json:"size"`
		Label     string `json:"label"`
		Term      string `json:"term,omitempty"` // "none" disables expiry; if it is blank, the instance expires
	}
	// Remove deletes an instance at gcp.
	Remove struct {
		Number uint64 `json:"number"`
		Name   string `json:"name"`
	}
	// Answered is the reply to Insert and Remove.
	Answered struct {
		Number uint64 `json:"number"`
		Target string `json:"target,omitempty"`
		Reason string `json:"reason,omitempty"`
	}
	// AggregatedList requests the listing of gcp.
	AggregatedList struct {
		Number uint64 `json:"number"`
	}
	// Items is the reply to AggregatedList.
	Items struct {
		Number uint64     `json:"number"`
		Items  []Instance `json:"items"`
		Reason string     `json:"reason,omitempty"`
	}
)

const (
	pageOf      = 10
	tokenFor    = 30 * time.Second // how long a provider remembers an idempotency token
	termIfBlank = 8 * time.Second  // the lifetime that gcp gives an instance with a blank Term
)

// serveAWS executes a call to aws, and returns the reply, or nil for an unknown request. busy throttles the call.
func (c *cloud) serveAWS(env nodes.Env, request any, busy bool) any {
	code := ""
	if busy {
		code = "RequestLimitExceeded"
	}
	switch b := request.(type) {
	case RunInstance:
		if busy {
			return InstanceRun{Number: b.Number, Code: code}
		}
		i := Instance{Tag: b.Tag, Kind: b.Type, Size: b.Size}
		if t := c.token(b.ClientToken); t != nil {
			if t.Body != i {
				return InstanceRun{Number: b.Number, Code: "IdempotentParameterMismatch"}
			} else if t.Name != "" {
				env.Emit(Repeated{c.name, b.Tag})
				return InstanceRun{Number: b.Number, InstanceID: t.Name}
			}
		}
		name, body := c.newName(), i
		i.Name = name
		if !c.add(env, i, token{ID: b.ClientToken, Body: body, Name: name}) {
			c.know(env, token{ID: b.ClientToken, Body: body})
			return InstanceRun{Number: b.Number, Code: "InstanceLimitExceeded"}
		}
		return InstanceRun{Number: b.Number, InstanceID: name}
	case TerminateInstance:
		if !busy {
			c.drop(env, b.InstanceID, "asked")
		}
		return InstanceTerminated{b.Number, code}
	case DescribeInstances:
		if busy {
			return Instances{Number: b.Number, Code: code}
		}
		from := 0
		for from < len(c.listed) && b.NextToken != "" && c.listed[from].Name <= b.NextToken {
			from++
		}
		r := Instances{Number: b.Number, Instances: c.listed[from:min(from+pageOf, len(c.listed))]}
		if from+pageOf < len(c.listed) {
			r.NextToken = c.listed[from+pageOf-1].Name
			env.Emit(Listed{c.name})
		}
		return r
	}
	return nil
}

// serveAzure is like serveAWS, for azure. The ID of an operation consists of its action and the instance's name.
func (c *cloud) serveAzure(env nodes.Env, request any, busy bool) any {
	operation := func(number uint64, id string) any {
		what, name, _ := strings.Cut(id, " ")
		o := Operation{Number: number, ID: id, Status: "Succeeded", Resource: name}
		i := c.find(name)
		switch {
		case busy:
			o.Status, o.Error = "Failed", "TooManyRequests"
		case what == "delete":
		case i == nil && c.overQuota[name]:
			o.Status, o.Error = "Failed", "QuotaExceeded"
		case i == nil:
			o.Status, o.Error = "Failed", "NotFound"
		case !i.Ready:
			o.Status = "InProgress"
		}
		return o
	}
	switch b := request.(type) {
	case PutResource:
		if c.find(b.Name) != nil {
			env.Emit(Repeated{c.name, b.Tags["resource"]})
		} else if !busy {
			c.overQuota[b.Name] = !c.add(env, Instance{Name: b.Name, Tag: b.Tags["resource"], Kind: b.Type, Size: b.SKU}, token{})
		}
		return operation(b.Number, "put "+b.Name)
	case DeleteResource:
		if !busy {
			c.drop(env, b.Name, "asked")
		}
		return operation(b.Number, "delete "+b.Name)
	case GetOperation:
		return operation(b.Number, b.ID)
	case ListResources:
		if busy {
			return Resources{Number: b.Number, Error: "TooManyRequests"}
		}
		return Resources{Number: b.Number, Value: slices.Clone(c.instances)}
	}
	return nil
}

// serveGCP is like serveAWS, for gcp.
func (c *cloud) serveGCP(env nodes.Env, request any, busy bool) any {
	reason := ""
	if busy {
		reason = "rateLimitExceeded"
	}
	switch b := request.(type) {
	case Insert:
		if busy {
			return Answered{Number: b.Number, Reason: reason}
		}
		if t := c.token(b.RequestID); t != nil {
			env.Emit(Repeated{c.name, b.Label})
			return Answered{Number: b.Number, Target: t.Name}
		}
		if !c.add(env, Instance{Name: b.Name, Tag: b.Label, Kind: b.Kind, Size: b.Size}, token{ID: b.RequestID, Name: b.Name}) {
			return Answered{Number: b.Number, Reason: "quotaExceeded"}
		}
		if b.Term == "" {
			env.After(termIfBlank, "term "+b.Name)
		}
		return Answered{Number: b.Number, Target: b.Name}
	case Remove:
		if !busy {
			c.drop(env, b.Name, "asked")
		}
		return Answered{Number: b.Number, Target: b.Name, Reason: reason}
	case AggregatedList:
		if busy {
			return Items{Number: b.Number, Reason: reason}
		}
		return Items{Number: b.Number, Items: slices.Clone(c.instances)}
	}
	return nil
}
