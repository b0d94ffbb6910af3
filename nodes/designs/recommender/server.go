package recommender

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// FollowEvery is the interval at which a node requests changes from the registry.
const FollowEvery = time.Second

// A server is the unreplicated part of a node. It serves recommendations and reports, and takes part in training. Its
// copy of the registry's state may be stale.
type server struct {
	bug string
	n   *replicated.Node

	News
	models map[string]Model
	worker
	training *training
}

func newServer(bug string, n *replicated.Node) *server {
	return &server{bug: bug, n: n, models: map[string]Model{}}
}

// Start starts to poll the registry.
func (s *server) Start(env nodes.Env) { s.follow(env) }

// Wake handles the timers for polling the registry and for training.
func (s *server) Wake(env nodes.Env, timer string) {
	switch timer {
	case "follow":
		s.follow(env)
	case "train":
		s.train(env)
	}
}

// Receive handles a training message from another node, or a client's request.
func (s *server) Receive(env nodes.Env, m nodes.Message) {
	if _, member := env.Topology().Member(m.From); member {
		s.told(env, m)
	} else {
		s.asked(env, m)
	}
}

func (s *server) told(env nodes.Env, m nodes.Message) {
	switch b := m.Body.(type) {
	case Assign:
		s.assign(env, b)
	case Work:
		s.work(env, m.From, b)
	case Worked:
		s.worked(env, b)
	}
}

func (s *server) asked(env nodes.Env, m nodes.Message) {
	switch b := m.Body.(type) {
	case Recommend:
		env.Send(m.From, s.recommend(env, b.User))
	case Report:
		s.report(env, m.From, b)
	case Seen, Click:
		env.Send(m.From, replicated.Refused{Why: "a user is named as A/u7"})
	}
}

// follow polls the registry, and updates the server's models, popularity table and experiments from the reply.
func (s *server) follow(env nodes.Env) {
	env.After(FollowEvery, "follow")
	s.n.Ask(env, Registry, Follow{s.Position, sorted(s.models)}, func(_ nodes.Env, answer any) {
		b, ok := answer.(News)
		if !ok || b.Position <= s.Position {
			return
		}
		if _, has := s.models[s.Current]; has && s.bug == neverBack && !slices.Contains(b.Serve, s.Current) {
			b.Current, b.Serve = s.Current, append(slices.Clone(b.Serve), s.Current)
		}
		for hash, m := range b.Models {
			s.models[hash] = m
		}
		for _, hash := range sorted(s.models) {
			if !slices.Contains(b.Serve, hash) {
				delete(s.models, hash)
			}
		}
		s.News, s.Models = b, nil
		s.checkFollowed()
	})
}

// recommend returns the recommended items for a user, using only this node's state. If this node lacks the user's event
// log or model, recommend falls back to the most popular items. A fallback names no experiment variant, because it must
// not count towards the variant's result.
func (s *server) recommend(env nodes.Env, user string) any {
	if home(user) == "" {
		return replicated.Refused{Why: "a user is named as A/u7"}
	}
	if s.bug == doubledTable && len(s.Table) > Items {
		return replicated.NotNow{Why: "the table is too large to load"}
	}
	var m Model
	var recent []int
	shown := Shown{Model: popular, Table: s.Version}
	r, _ := s.n.State(home(user)).(*region)
	variant, hash := s.variant(env, user)
	switch {
	case r == nil:
		env.Reached("recommender: a node lacked the log of a user")
	case hash == popular:
		shown.Variant, shown.AsOf = variant, len(r.Entries)
	case s.models[hash] == nil:
		env.Reached("recommender: a node lacked the model of a user")
	default:
		m, recent = s.models[hash], r.online(user)
		shown.Variant, shown.Model, shown.AsOf = variant, hash, len(r.Entries)
	}
	if s.bug == countsFallback {
		shown.Variant = variant
	}
	shown.Items = rank(m, s.Table, recent)
	for len(shown.Items) == Best {
		if item := env.Rand().IntN(Items); !slices.Contains(shown.Items, item) {
			shown.Items = append(shown.Items, item)
		}
	}
	return Recommended{shown}
}

// variant returns a user's experiment variant and model. The variant has the form "EXPERIMENT/NAME", or is "" if the
// user is in no experiment. The second result is the model's hash. The hash "popular" means that the user gets the most
// popular items. The hash "" means that the user should get the current model, but no model is current.
func (s *server) variant(env nodes.Env, user string) (variant, hash string) {
	bucket := int(pack.Hash(user) % buckets)
	if s.bug == drawnEach {
		bucket = env.Rand().IntN(buckets)
	}
	for _, r := range s.Running {
		from := r.From
		for _, v := range r.Variants {
			size := v.Buckets
			if s.bug == bucketShort {
				size--
			}
			if bucket >= from && bucket < from+size {
				if v.Model == "" {
					v.Model = s.Current
				}
				return r.Name + "/" + v.Name, v.Model
			}
			from += size
		}
	}
	return "", s.Current
}
