package compose

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/secret"
	"faultlab/labs/compose/internal/file"
	"faultlab/labs/compose/internal/workload"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

// afterRepair is the shortest time for which the load continues after a repair.
const afterRepair = 5 * time.Second

// life returns the rules for the exits of a service.
func (s *System) life(id nodes.ID) docker.Life {
	name := string(id)
	return docker.Life{
		Name:   strings.TrimPrefix(s.file.Field(name, ""), "services."),
		Policy: s.file.Project.Services[name].Restart, Expected: s.file.Settings.Exits[name],
	}
}

// operated is the part of a cluster that an [operator] uses.
type operated interface {
	nemesis.Together
	Now() time.Duration
	Running(nodes.ID) bool
	Exited() []nodes.ID
	// runOffline runs a command on the volumes of a service that is down, and waits for its exit.
	runOffline(nodes.ID, docker.Command) (status int, err error)
	note(id nodes.ID, text string)
}

// An operator watches the services during the recovery phase, and runs the repairs of x-lab.repairs.
type operator struct {
	settings description
	runtime  operated
	repairs  []workload.Repaired // so far
	revived  []nodes.ID
	repaired time.Duration // when the last one ended
}

// Supervise runs the first repair that is due, and returns its event, or nil. stable is false while a service may be
// in a crash loop, or waits for a repair.
func (o *operator) Supervise(ctx context.Context, h *history.History, writes func(*history.Op) bool) (
	repair any, stable bool, err error,
) {
	now, within := o.runtime.Now(), o.settings.Config.RecoverWithin
	stable = !workload.Restarting(h, now) && (o.repairs == nil || now >= o.repaired+afterRepair)
	for _, r := range o.settings.Settings.Repairs {
		ids := o.candidates(r)
		stable = stable && (r.Unavailable || len(ids) == 0)
		if len(ids) == 0 || now < max(h.Healed, o.repaired)+within {
			continue
		}
		event := workload.Repaired{Name: r.Name, Services: ids}
		for i := range h.Ops {
			op := &h.Ops[i]
			if op.Outcome == history.OK && writes(op) {
				event.LastWrite = max(event.LastWrite, op.Return)
			}
		}
		if r.Unavailable && now < event.LastWrite+within {
			continue
		}
		if err := o.runtime.KillAll(ctx, ids); err != nil {
			return nil, false, err
		}
		if err := o.repair(r, ids); err != nil {
			event.Error = secret.Of(o.runtime).Hide(err.Error())
		}
		err = o.runtime.BootAll(ctx, ids)
		o.repairs = append(o.repairs, event)
		o.repaired = o.runtime.Now()
		return event, false, err
	}
	waiting, err := o.revive(ctx, h)
	return nil, stable && !waiting, err
}

// revive starts a service once more if its explicit policy has left it down. R1 reports the exit,
// and the service's unfinished work must not count as lost too.
func (o *operator) revive(ctx context.Context, h *history.History) (waiting bool, err error) {
	const delay = 2 * time.Second // for its peers to recover
	down := o.runtime.Exited()
	for _, e := range slices.Backward(h.Events) {
		id := nodes.ID(e.Node)
		exit, _ := e.Event.(docker.Exited)
		dead := exit.Policy != "" && !exit.Restarts && slices.Contains(down, id)
		if !dead || slices.Contains(o.revived, id) {
			continue
		}
		if o.runtime.Now() < e.At+delay {
			return true, nil
		}
		o.revived = append(o.revived, id)
		return true, o.runtime.BootAll(ctx, []nodes.ID{id})
	}
	return false, nil
}

// candidates returns the services to which a repair could apply now. It omits those that a permanent fault keeps down.
func (o *operator) candidates(r file.Repair) []nodes.ID {
	return slices.DeleteFunc(serviceIDs(r.On), func(id nodes.ID) bool {
		done := func(e workload.Repaired) bool { return e.Name == r.Name && slices.Contains(e.Services, id) }
		applies := slices.Contains(o.runtime.Exited(), id) || r.Unavailable && o.runtime.Running(id)
		return !applies || slices.ContainsFunc(o.repairs, done)
	})
}

// repair runs the commands of a repair on services that are down.
func (o *operator) repair(r file.Repair, ids []nodes.ID) error {
	if r.Rank != nil {
		var ranks []int64
		for _, id := range ids {
			line, err := o.runRepairCommand(r, id, r.Rank)
			if err != nil {
				return err
			}
			rank, err := strconv.ParseInt(line, 10, 64)
			if err != nil {
				return fmt.Errorf("the last line of rank in %s must be an integer, but is %.80q", id, line)
			}
			ranks = append(ranks, rank)
		}
		ids = []nodes.ID{ids[slices.Index(ranks, slices.Max(ranks))]}
	}
	for _, id := range ids {
		if _, err := o.runRepairCommand(r, id, r.Exec); err != nil {
			return err
		}
	}
	return nil
}

// runRepairCommand returns the last line of a command. The service's log gets all lines.
func (o *operator) runRepairCommand(r file.Repair, id nodes.ID, args []string) (last string, err error) {
	var output lastBytes
	status, err := o.runtime.runOffline(id, docker.Command{Args: args, User: r.User, Stdout: &output})
	for _, line := range output.lines() {
		last = strings.TrimSpace(line)
	}
	note := func(text string) { o.runtime.note(id, "repair "+r.Name+": "+text) }
	return last, reportCommand(id, args[0], output, status, err, note)
}
