package cli

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/terminal"
	"faultlab/internal/plural"
	"faultlab/internal/runwatch"
	"faultlab/labs"
)

// A startProgress is the progress line of one or more runs. It shows the steps of start-up, which may take
// minutes, and then how far the run has got. Its methods may be called from any goroutine.
type startProgress struct {
	mu      sync.Mutex
	bar     *terminal.Bar // nil shows nothing
	prefix  string        // says which of several runs this is
	current string        // the step of start-up; "" at other times
	since   time.Time
}

// begin shows the name of a start-up step and the elapsed time, until the returned function is called.
func (p *startProgress) begin(step string) (done func()) {
	if p.bar == nil {
		return func() {}
	}
	p.locked(func() { p.current, p.since = step, time.Now() })
	return p.repeat(func() string { return fmt.Sprintf("%s  %s", time.Since(p.since).Truncate(time.Second), p.current) })
}

// repeat keeps the progress line up to date, until the returned function is called.
func (p *startProgress) repeat(line func() string) (done func()) {
	stop := make(chan struct{})
	var clock sync.WaitGroup
	clock.Go(func() {
		for tick := time.Tick(200 * time.Millisecond); ; {
			select {
			case <-stop:
				return
			case <-tick:
				p.show(line)
			}
		}
	})
	return func() {
		close(stop)
		clock.Wait()
		p.clear()
	}
}

// step replaces the name of the start-up step on the progress line.
func (p *startProgress) step(text string) { p.locked(func() { p.current = text }) }

// label says which of several runs the following lines are about.
func (p *startProgress) label(text string) { p.locked(func() { p.prefix = text + ": " }) }

// follow returns a context whose runs show their phase and their active faults on the progress line. If say is not nil,
// it prints each event above that line.
func (p *startProgress) follow(ctx context.Context, say func(at time.Duration, text string)) context.Context {
	return runwatch.With(ctx, runwatch.Watcher{
		Event: func(at time.Duration, text string) {
			p.above(func() { // erasing the line also lets the next status appear at once
				if say != nil {
					say(at, text)
				}
			})
		},
		Status: func(s runwatch.Status) { p.show(func() string { return statusLine(s) }) },
	})
}

// statusLine returns a line such as "fault phase, 10s of 1m, 5 operations; active: kill:one". It has no overall percentage,
// because the length of the recovery phase is not known in advance.
func statusLine(s runwatch.Status) string {
	line := s.Phase
	if elapsed := s.Elapsed.Truncate(time.Second); s.Planned > 0 {
		line += fmt.Sprintf(", %s of %s", phrase.Duration(min(elapsed, s.Planned)), phrase.Duration(s.Planned))
	} else if elapsed > 0 {
		line += ", " + phrase.Duration(elapsed)
	}
	if s.Operations > 0 {
		line += ", " + plural.Count(s.Operations, "operation")
	}
	if len(s.Faults) > 0 {
		line += "; active: " + strings.Join(s.Faults, ", ")
	}
	return line
}

// eventPrinter returns a function that prints an event of a run on standard error. It returns nil if output is quiet or
// machine-readable.
func (a *app) eventPrinter(out *output.Writer) func(at time.Duration, text string) {
	if out.Quiet || !out.HumanReadable() {
		return nil
	}
	return func(at time.Duration, text string) {
		prefix := fmt.Sprintf("lab: %5.1f s  ", at.Seconds())
		for _, line := range terminal.Wrap(escape.Line(text), cmp.Or(a.errWidth, a.screen.Width)-len(prefix)) {
			fmt.Fprintln(a.err, prefix+line)
			prefix = strings.Repeat(" ", len(prefix))
		}
	}
}

// followSet is like [startProgress.follow] for several runs in real time. A terminal gets only the progress line.
func (a *app) followSet(ctx context.Context, p *startProgress, out *output.Writer) context.Context {
	if a.progress {
		return p.follow(ctx, nil)
	}
	return p.follow(ctx, a.eventPrinter(out))
}

// showsFaults reports whether a run shows its faults as they occur. The output of a command takes their place.
func showsFaults(lab labs.Lab, o labs.Options) bool { return o.Real && !runsCommand(lab) }

func (p *startProgress) show(line func() string) {
	p.locked(func() { p.bar.Show(func() string { return p.prefix + line() }) })
}

// above erases the progress line and calls the function print. The next update redraws the line below the printed text.
func (p *startProgress) above(print func()) {
	p.locked(func() {
		p.bar.Clear()
		print()
	})
}

func (p *startProgress) clear() { p.above(func() {}) }

func (p *startProgress) locked(do func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	do()
}

// bar returns the progress line of a command, or nil if quiet is true or progress is not shown.
func (a *app) bar(quiet bool) *terminal.Bar {
	if quiet || !a.progress {
		return nil
	}
	return terminal.NewBar(a.err, a.screen)
}

// isLong reports whether a run lasts longer than the default.
func isLong(o labs.Options) bool { return o.Time > time.Minute }

// runBar is like bar, but if long is true, progress is also shown if standard error is not a terminal.
func (a *app) runBar(quiet, long bool) *terminal.Bar {
	if !quiet && !a.progress && long {
		return terminal.NewLog(a.err)
	}
	return a.bar(quiet)
}

// journal returns the journal of a single run. Its messages are printed above the progress line.
func (a *app) journal(lab labs.Lab, o labs.Options, quiet bool, st store.Store, progress *startProgress) *store.Journal {
	say := func(text string) { progress.above(func() { fmt.Fprintln(a.err, "lab: "+text) }) }
	j := st.Journal(lab.Name, o.Seed, func(dir string) {
		if !quiet && isLong(o) && !runsCommand(lab) {
			say("the history so far is in " + dir)
		}
	})
	if j.After = 10 * time.Second; isLong(o) && !runsCommand(lab) {
		j.After = time.Second
	}
	j.Waiting = func(dir string) {
		say("judging the history so far; a second Ctrl-C abandons that")
		if dir != "" {
			say("to judge it later: " + a.commandLine("check", dir))
		}
	}
	return j
}

// percentTick returns a labs.Options.Hooks.Tick that shows the completed percentage of one run.
func percentTick(show func(line func() string)) func(now, end time.Duration, ops int) {
	return func(now, end time.Duration, ops int) {
		show(func() string {
			return fmt.Sprintf("%3d%%  %s of %s, %s",
				now*100/end, now.Truncate(time.Second), end.Truncate(time.Second), plural.Count(ops, "operation"))
		})
	}
}
