package cli

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/labs/compose"
)

// confirmPrograms prints the programs that repeating the run in dir will execute. If a user is at the terminal and did
// not make the folder, it returns an error unless the user agrees.
func (a *app) confirmPrograms(ctx context.Context, dir string, saved *labs.Run, lab labs.Lab,
	hostAccess, quiet bool) error {
	own := store.IsOwn(dir)
	if own && quiet || a.agreed {
		return nil
	}
	programs, err := savedPrograms(ctx, dir, saved, lab, hostAccess)
	if err != nil || len(programs) == 0 {
		return err
	}
	fmt.Fprintln(a.err, "lab: this run executes:")
	here, _ := os.Getwd()
	p := terminal.NewPrinter(a.err, a.screen)
	for _, line := range programs {
		if here != "" { // paths below the working directory are shown as relative paths
			line = strings.ReplaceAll(line, " "+here+string(os.PathSeparator), " ."+string(os.PathSeparator))
		}
		p.Prefixed("  ", escape.Line(line))
	}
	if own || a.keyboard == nil {
		return nil
	}
	fmt.Fprint(a.err, "You did not make this run folder. Execute its programs? [y/N] ")
	var answer string
	if err := interruptible(ctx, func() error {
		answer, _ = bufio.NewReader(a.keyboard).ReadString('\n') // the end of the input means no
		return nil
	}); err != nil {
		return err
	}
	if !slices.Contains([]string{"y", "yes"}, strings.ToLower(strings.TrimSpace(answer))) {
		return usage.Errorf("nothing was executed; lab check and lab report only read a run folder")
	}
	return nil
}

// savedPrograms describes the programs, images and compose services that a saved run names.
func savedPrograms(ctx context.Context, dir string, saved *labs.Run, lab labs.Lab,
	hostAccess bool) (programs []string, err error) {
	if saved.Traits().Services {
		paths, o := composeSourceHere(lab)
		if err := permitCommand(dir, o.Command, hostAccess); err != nil {
			return nil, err
		}
		o.Simulated = o.Simulated && saved.Options.On != onDocker
		o.Set, o.AllowHostAccess = saved.Options.Settings.Map(), hostAccess
		if programs, err = compose.Programs(ctx, paths, o); err != nil {
			return nil, usage.Errorf("%s: %w", dir, err)
		}
	}
	if program := saved.Options.Program; len(program) > 0 {
		programs = append(programs, "nodes: "+strings.Join(program, " "))
	}
	if image := saved.Options.Image; image != "" {
		programs = append(programs, "nodes: image "+image)
	}
	for _, fault := range saved.Schedule {
		build := cmp.Or(fault.Bin, fault.Image)
		if line := "upgrade to: " + build; build != "" && !slices.Contains(programs, line) {
			programs = append(programs, line)
		}
	}
	return programs, nil
}
