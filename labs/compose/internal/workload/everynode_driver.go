package workload

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

// A surveyor is the labs.Workload of a run whose nodes are compared. With Config.EveryNode, it replaces some requests under
// load with queries for each node's state. After the final reads, one client polls all nodes in rounds until they agree.
// That client then looks for late duplicates, because an earlier wait would hide a node that catches up too late.
type surveyor struct {
	*driver

	ops      []history.Op      // completed before the final phase
	own      map[nodes.ID]bool // by client: its request is the surveyor's
	finished map[nodes.ID]bool // by client: the workload has no more final reads for it
	queue    []question        // the rest of the round
	polling  bool              // a question is in flight under load
	turns    int               // until the next round under load
	read     map[string]bool   // by node: it has served a read

	survey    *survey             // nil until the final phase
	connected map[connection]bool // see nextOnConnection
	client    nodes.ID
	rounds    int
	clock     phaseClock // of the rounds
	reading   phaseClock // of the final reads of the workload

	duplicateWait time.Duration // 0 unless the run looks for late duplicates
	duplicates    *finalReads   // nil until the rounds are over
}

type connection struct {
	client nodes.ID
	node   string
}

type question struct {
	node string
	body any
}

// turnsPerQuestion is chosen so that state queries are about 10% of all requests under load.
const turnsPerQuestion = 9

func newSurveyor(d *driver) *surveyor {
	return &surveyor{
		driver: d, own: map[nodes.ID]bool{}, finished: map[nodes.ID]bool{}, read: map[string]bool{},
		connected: map[connection]bool{},
	}
}

func (s settings) names() (all []string) {
	for _, id := range s.Nodes {
		all = append(all, string(id))
	}
	return all
}

// Next implements labs.Workload.
func (s *surveyor) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	if phase == history.Final {
		return s.nextFinal(c)
	}
	s.finished[c.ID] = false
	if s.turns--; s.settings.EveryNode && len(s.queue) == 0 && s.turns <= 0 {
		s.turns = turnsPerQuestion * len(s.settings.Nodes)
		s.planUnderLoad(phase)
	}
	if len(s.queue) == 0 || s.polling { // a node that hangs must not occupy more than one client
		return s.driver.Next(c, phase)
	}
	s.polling = true
	return s.ask(c), true
}

// planUnderLoad schedules state queries to all nodes back to back, so that the nodes often report the same position,
// such as an applied index. During the warm-up it also tests whether every node serves reads.
func (s *surveyor) planUnderLoad(phase history.Phase) {
	for _, node := range s.settings.names() {
		if phase == history.WarmUp && !s.read[node] {
			s.queue = append(s.queue, question{node, s.definition.probe(s.settings)})
		}
	}
	for _, node := range s.settings.names() {
		if s.settings.asksState() {
			s.queue = append(s.queue, question{node, localState{}})
		}
	}
}

func (s *surveyor) ask(c *labs.Client) labs.Request {
	q := s.queue[0]
	s.queue = s.queue[1:]
	return s.request(c, q)
}

func (s *surveyor) request(c *labs.Client, q question) labs.Request {
	s.own[c.ID] = true
	return labs.Request{Body: q.body, To: []nodes.ID{nodes.ID(q.node)}, Deadline: s.settings.Timeout, Exempt: true}
}

func (s *surveyor) nextFinal(c *labs.Client) (labs.Request, bool) {
	if s.survey == nil {
		slices.SortFunc(s.ops, func(a, b history.Op) int { return a.Index - b.Index })
		names := slices.DeleteFunc(s.settings.names(), s.settings.isRemoved)
		s.survey, s.queue = newSurvey(s.definition, s.settings, names, s.ops), nil
	}
	if s.client != c.ID {
		r, ok := labs.Request{}, false
		if s.reading.elapsed < s.driver.FinalTime() {
			r, ok = s.driver.Next(c, history.Final)
		}
		if !ok && s.survey.proxied {
			r, ok = s.nextOnConnection(c)
		}
		if s.finished[c.ID] = !ok; ok || s.client != "" {
			return r, ok
		}
		for _, finished := range s.finished {
			if !finished {
				return r, false
			}
		}
		s.client = c.ID
	}
	if len(s.queue) == 0 && s.undecided() {
		s.planFinal()
	}
	if len(s.queue) == 0 {
		return s.nextAfterSurvey()
	}
	r := s.ask(c)
	if s.rounds > 1 && (len(s.queue) == 0 || s.queue[0].node != string(r.To[0])) {
		r.Rest = min(firstRest*time.Duration(s.rounds-1), maxRest) / time.Duration(len(s.settings.Nodes))
	}
	return r, true
}

// nextOnConnection returns a read that shows the replica to which a proxy has bound the client. Each client reads each node
// once, and repeats that read while any client's reply lacks a write.
func (s *surveyor) nextOnConnection(c *labs.Client) (labs.Request, bool) {
	waits := s.clock.elapsed < s.settings.convergeWithin()+rejoinWithin
	for _, n := range s.survey.nodes {
		key := connection{c.ID, n.name}
		again := waits && n.byClient[c.Identity] != nil && len(n.staleConnections()) > 0
		if !s.survey.writing || s.connected[key] && !again {
			continue
		}
		s.connected[key] = true
		r := s.request(c, question{n.name, s.survey.requests[0]})
		if again {
			r.Rest = maxRest
		}
		return r, true
	}
	return labs.Request{}, false
}

// nextAfterSurvey returns the next read that looks for late duplicates. No such read is needed if the workload's own
// final reads have lasted long enough, or if no node has answered them.
func (s *surveyor) nextAfterSurvey() (labs.Request, bool) {
	if s.reading.elapsed >= s.duplicateWait || s.driver.finalServed == 0 {
		return labs.Request{}, false
	}
	if s.duplicates == nil {
		s.duplicates = newFinalReads(s.definition.ledger(s.settings, s.driver.ops), s.settings, 1)
		s.duplicates.readFor = s.duplicateWait
		s.duplicates.clock = s.reading
	}
	r, ok := s.duplicates.next(0)
	if !ok {
		return r, false
	}
	body := r.Body.(read)
	body.AfterSurvey = true
	r.Body = body
	r.Deadline = s.settings.Timeout
	return s.settings.slowed(r, s.duplicates.clock.elapsed), true
}

func isAfterSurvey(op *history.Op) bool {
	in, _ := op.In.(read)
	return in.AfterSurvey
}

// roundsTimeout returns the time limit for polling the nodes in the final phase. A node that makes progress gets more
// time than a node that is stuck.
func (s *surveyor) roundsTimeout() time.Duration { return 2 * s.settings.convergeWithin() }

// undecided reports whether another round of polling the nodes could change a verdict.
func (s *surveyor) undecided() bool {
	v, limit := s.survey, giveUpAfter(s.settings.RecoverWithin)
	switch {
	case s.rounds == 0:
		return true
	case !v.writing || s.clock.elapsed >= s.roundsTimeout():
		return false
	case !s.settings.EveryNode && (v.soleReader() || v.allLack()):
		return false
	}
	for _, n := range v.nodes {
		t := v.trouble(n)
		if v.flaky(n) {
			return true
		}
		if t == nil && !v.complete(n) || t != nil && t.to-t.from < limit && !v.byDesign(t) {
			return true
		}
	}
	limit = s.settings.convergeWithin()
	for i := range v.requests {
		// Two nodes that have caught up may still report different positions, if positions advance even without client
		// requests.
		if d := v.dispute(i); d != nil && (v.ledger == nil && s.clock.elapsed < rejoinWithin ||
			v.ledger != nil && d.to-d.from < limit && !v.anyByDesign()) {
			return true
		}
	}
	return false
}

// planFinal plans the requests that a node has not answered yet, and those on which the nodes disagree. Every node gets
// at least one request, because a node can only be blamed while the others answer.
func (s *surveyor) planFinal() {
	v := s.survey
	s.rounds++
	for _, n := range v.nodes {
		if v.ledger == nil && v.allRead && (n.reads.served == nil || v.anyRefuses()) {
			s.queue = append(s.queue, question{n.name, s.definition.probe(s.settings)})
		}
		for i, body := range v.requests {
			if i == 0 || v.dispute(i) != nil {
				s.queue = append(s.queue, slices.Repeat([]question{{n.name, body}}, v.repeats)...)
			} else if n.answers[i] == nil {
				s.queue = append(s.queue, question{n.name, body})
			}
		}
	}
}

// Done implements labs.Workload.
func (s *surveyor) Done(c *labs.Client, op *history.Op) {
	if op.Phase == history.Final {
		s.backoff.observe(c.ID, op)
	}
	if isAfterSurvey(op) {
		s.duplicates.done(0, op)
		return
	}
	own := s.own[c.ID]
	if delete(s.own, c.ID); !own {
		s.driver.Done(c, op)
	}
	if op.Phase != history.Final {
		s.ops, s.polling = append(s.ops, *op), s.polling && !own
		s.read[op.Node] = s.read[op.Node] || served(op) && !isState(op) && s.definition.class(op.In) == reads
		return
	}
	s.survey.observe(new(*op))
	if own {
		s.clock.observe(op)
	} else {
		s.reading.observe(op)
	}
	if own && op.Outcome != history.OK && s.survey.ledger != nil {
		s.queue = slices.DeleteFunc(s.queue, func(q question) bool { return q.node == op.Node })
	}
}

// Healed implements the healObserver of package labs.
func (s *surveyor) Healed(time.Duration) { s.duplicateWait = s.settings.finalDuplicateWait() }

// FinalTime implements labs.SlowReader. The result includes a margin for the last round of polling the nodes.
func (s *surveyor) FinalTime() time.Duration {
	return s.driver.FinalTime() + s.roundsTimeout() + 30*time.Second
}
