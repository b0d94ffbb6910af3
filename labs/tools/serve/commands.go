package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"faultlab/internal/excerpt"
	"faultlab/labs"
	"faultlab/labs/inspect"
	"faultlab/labs/internal/groups"
	"faultlab/nemesis"
)

// This file has the text commands of a Console.

const commandHelp = `FAULT       inject a fault, as --nemesis names it: kill:db, pause:db:for=5s
heal [N]    heal fault N, or all faults
status      list the services, the Raft groups and the active faults
sleep TIME  wait, as in sleep 5s
quit        heal all faults and remove the cluster
`

const playgroundHelp = `request [NODE REQUEST]  send a request and wait for the reply, or list examples
go TIME                 go to a time since the start, as in go 6.5
bug NAME|none           repeat the run so far with a known bug, or with none
follow [N], next        step through the messages of a request
replicas [KEY]          show the replicas of a key
`

// notReady is the exit status of the "status" command while the cluster does not accept faults.
const notReady = 2

// Command executes one line: a fault, "fault FAULT", "heal [N]", "status", "sleep TIME", "help", or "down" (also "quit"
// and "exit"). It returns the text and the exit status for the caller. Faults wait until the cluster is ready, and down
// waits for Finish.
func (c *Console) Command(ctx context.Context, line string) (text string, status int, err error) {
	if command, _, _ := strings.Cut(line, "#"); !strings.Contains(command, "{") { // JSON has no comments
		line = command
	}
	words := strings.Fields(line)
	if len(words) == 0 {
		return "", 0, nil
	}
	switch name, args := strings.ToLower(words[0]), words[1:]; name {
	case "help", "?":
		if !c.hand.Place.Real {
			return commandHelp + playgroundHelp, 0, nil
		}
		return commandHelp, 0, nil
	case "request", "go", "bug":
		if c.hand.Place.Real { // a user's own fault may have this name
			text, err = c.inject(ctx, words)
			break
		}
		text, err = c.press(ctx, name, strings.TrimSpace(strings.TrimSpace(line)[len(words[0]):]))
	case "status":
		text, status = c.status()
	case "down", "quit", "exit":
		if len(args) > 0 {
			return "", 0, fmt.Errorf("%s takes no argument; to stop one service, use kill:%s", name, args[0])
		}
		c.End()
		select {
		case <-c.finished:
			text, status = c.result.Text, c.result.Status
		case <-ctx.Done():
			err = ctx.Err()
		}
	case "sleep":
		err = c.sleep(ctx, strings.Join(args, ""))
	case "heal":
		text, err = c.heal(ctx, args)
	case "follow", "next", "replicas":
		text, err = c.show(ctx, name, strings.Join(args, " "))
	case "fault":
		text, err = c.inject(ctx, args)
	default:
		text, err = c.inject(ctx, words)
	}
	return text, status, err
}

// sleep waits for a duration, or for a number of seconds, after the cluster is ready. In the simulator, it advances
// virtual time instead.
func (c *Console) sleep(ctx context.Context, text string) error {
	d, err := inspect.ParseTime(text)
	if err != nil || d < 0 {
		return errors.New("sleep takes a duration, as in sleep 5s")
	}
	if err := c.await(ctx); err != nil {
		return err
	}
	if !c.hand.Place.Real {
		return c.hand.send(ctx, order{do: func(*labs.Helm) error {
			p := c.hand.playground
			_ = p.seek(p.cursor.Time() + min(d, p.end())) // an error ends the run, and Do returns it
			return nil
		}})
	}
	select {
	case <-time.After(d):
	case <-c.hand.gone:
	case <-ctx.Done():
	}
	return ctx.Err()
}

// show executes "follow [N]", "next" or "replicas [KEY]".
func (c *Console) show(ctx context.Context, name, arg string) (string, error) {
	if c.hand.Place.Real { // a user's own fault may have this name
		return c.inject(ctx, []string{name, arg})
	}
	if err := c.await(ctx); err != nil {
		return "", err
	}
	var lines []string
	err := c.hand.send(ctx, order{do: func(*labs.Helm) (err error) {
		p := c.hand.playground
		switch {
		case name == "replicas":
			p.key, p.group = cmp.Or(arg, p.key), ""
			lines = p.replicaLines()
			return nil
		case name == "follow":
			err = p.follow(arg)
		case p.following():
			err = p.step(false)
		default:
			return errors.New("no followed request is in progress; use follow first")
		}
		if err == nil {
			c.hand.speed, lines = 0, p.followLines()
		}
		return err
	}})
	if err != nil {
		return "", err
	}
	var b strings.Builder
	for _, line := range lines {
		fmt.Fprintln(&b, strings.Join(rowOfText.FindAllString(excerpt.Printable(line), -1), "\n    "))
	}
	return strings.ReplaceAll(b.String(), " \n", "\n"), nil
}

// rowOfText matches the words that fit into 80 columns after an indent, or a part of a longer word.
var rowOfText = regexp.MustCompile(`.{1,76}( |$)|.{1,76}`)

// jsonPart matches JSON up to the next comma outside a string.
var jsonPart = regexp.MustCompile(`("(\\.|[^"\\])*"|[^,])*,?`)

// foldJSON breaks a line of JSON into lines of at most 80 columns. It splits no string, so the JSON stays valid.
func foldJSON(text string) string {
	lines := []string{""}
	for i, part := range jsonPart.FindAllString(excerpt.Printable(text), -1) {
		if i > 0 && len(lines[len(lines)-1]+part) > 80 {
			lines = append(lines, " ")
		}
		lines[len(lines)-1] += part
	}
	return strings.Join(lines, "\n") + "\n"
}

// order waits until the cluster is ready, runs the given function on the cluster's event loop, and returns the
// function's output lines.
func (c *Console) order(ctx context.Context, do func(*labs.Helm) ([]string, error)) (string, error) {
	if err := c.await(ctx); err != nil {
		return "", err
	}
	var lines []string
	err := c.hand.command(ctx, func(helm *labs.Helm) (err error) { lines, err = do(helm); return err })
	if err != nil {
		return "", err
	}
	return strings.Join(lines, "\n") + "\n", nil
}

// press executes a command that is also a button of the playground's page.
func (c *Console) press(ctx context.Context, name, args string) (text string, err error) {
	if name == "request" && args == "" {
		for _, example := range c.hand.Requests {
			text += foldJSON(example)
		}
		return text, nil
	}
	if err := c.await(ctx); err != nil {
		return "", err
	}
	arg, request, _ := strings.Cut(args, " ")
	o, err := c.hand.parseForPlayground(name, []string{arg}, url.Values{"request": {request}})
	if err == nil {
		err = c.hand.send(ctx, o)
	}
	if err != nil || name != "request" {
		return "", err
	}
	err = c.hand.send(ctx, order{do: func(*labs.Helm) (err error) {
		text, err = c.hand.playground.awaitReply()
		return err
	}})
	return text, err
}

func (c *Console) inject(ctx context.Context, words []string) (string, error) {
	return c.order(ctx, func(helm *labs.Helm) (lines []string, err error) {
		before, _ := helm.Faults()
		err = c.hand.inject(helm, strings.Join(words, " "), c.o.Allow)
		all, active := helm.Faults()
		for i := len(before); i < len(all); i++ {
			lines = append(lines, faultLine(i+1, describe(helm, i, all[i], active[i])))
		}
		if err != nil && len(lines) > 0 {
			err = fmt.Errorf("%w\ninjected before that:\n%s", err, strings.Join(lines, "\n"))
		}
		return lines, err
	})
}

func (c *Console) heal(ctx context.Context, args []string) (string, error) {
	return c.order(ctx, func(helm *labs.Helm) (lines []string, err error) {
		all, active := helm.Faults()
		everything := len(args) == 0 || slices.Equal(args, []string{"all"})
		chosen := map[int]bool{}
		for _, word := range args {
			n, err := strconv.Atoi(word)
			if !everything && (err != nil || n < 1 || n > len(all)) {
				return nil, fmt.Errorf("there is no fault %q; status lists the numbers of the active faults", word)
			}
			chosen[n-1] = true
		}
		for i, f := range all {
			if !active[i] || !chosen[i] && (!everything || f.Is(nemesis.ManualIdle)) {
				continue
			}
			text := describe(helm, i, f, true)
			if err := helm.Heal(i); err != nil {
				return nil, fmt.Errorf("heal fault %d: %w", i+1, err)
			}
			lines = append(lines, "healed "+faultLine(i+1, text))
		}
		if everything {
			exited, err := c.restartExited()
			if err != nil {
				return nil, err
			}
			for _, id := range exited {
				lines = append(lines, fmt.Sprintf("restarted %s, which had exited", id))
			}
		}
		if len(lines) == 0 {
			lines = []string{"there is nothing to heal"}
		}
		return lines, nil
	})
}

// status lists the services, the Raft groups and the active faults.
func (c *Console) status() (text string, status int) {
	state := c.hand.State()
	switch state.Phase {
	case "begins":
		return c.hand.Lab + " is starting\n", notReady
	case "ending", "ended":
		return c.hand.Lab + " is shutting down\n", notReady
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s has been up for %s\n", c.hand.Lab, max(0, state.Now).Truncate(time.Second))
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	if state.Inside == nil {
		fmt.Fprintln(table, "SERVICE\tSTATE\tADDRESS\tPORTS")
	}
	for _, s := range state.Services {
		row := s.Name + "\t" + s.State + "\t" + s.Address + "\t"
		if len(s.Ports) == 0 {
			s.Ports = []string{"-"}
		}
		fmt.Fprintln(table, row+strings.Join(s.Ports, "\n\t\t\t"))
	}
	table.Flush()
	for _, line := range groups.Table(state.Groups) {
		fmt.Fprintln(&b, excerpt.Printable(line))
	}
	for _, n := range state.Nodes {
		if n.Roles != "" && c.o.Addresses == nil && state.Groups == nil { // a design has too many roles for this list
			fmt.Fprintf(&b, "%s is the %s\n", n.ID, n.Roles)
		}
	}
	for _, f := range slices.Backward(state.Faults) {
		if f.Active {
			fmt.Fprintln(&b, faultLine(f.Number, f.Text))
		}
	}
	if state.Active == 0 {
		b.WriteString("no fault is active\n")
	}
	for _, r := range state.Regions {
		fmt.Fprintf(&b, "clients: %d operations so far", state.Asked)
		if r.Percent != noShare {
			fmt.Fprintf(&b, "; %s succeeded in the last 3 s", r.Percent)
		}
		b.WriteString("\n")
	}
	return b.String(), 0
}

// faultLine formats the output line for the n-th fault. The parameter text comes from [describe], and starts with the
// time of the fault.
func faultLine(n int, text string) string {
	at, fault, _ := strings.Cut(text, " ")
	return fmt.Sprintf("fault %d: %s (at %s)", n, fault, at)
}

// splitFaults returns the specs in a line. Commas separate faults, and so does a space before a word with a colon. Any
// other space is a colon, so that "kill db for=5s" is "kill:db:for=5s".
func splitFaults(line string) (specs []string) {
	for part := range strings.SplitSeq(line, ",") {
		for i, word := range strings.Fields(part) {
			if i == 0 || strings.Contains(word, ":") {
				specs = append(specs, word)
			} else {
				specs[len(specs)-1] += ":" + word
			}
		}
	}
	return specs
}
