package cli

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/gotest"
	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/ownrun"
	"faultlab/labs"
	"faultlab/labs/compose"
	"faultlab/nodes/cluster/docker"
)

// trustFlag gives the consent to the programs of a received run folder.
const trustFlag = "trust"

// addTrustFlag adds --trust to a command that runs a saved run again.
func (a *app) addTrustFlag(c *cobra.Command) {
	c.Flags().BoolVar(&a.trustsFolder, trustFlag, false,
		"execute the programs of a run folder that you did not make, without asking")
}

// isOwn reports whether this user's lab saved a folder: on this system or in a container, and as a whole or in part.
func isOwn(f ownrun.Folder) bool {
	path, _ := filepath.Abs(f.Dir) // after an error, there is no mark either
	for _, alias := range []string{"", docker.ContainerPath(path)} {
		for _, file := range []string{f.File, ""} {
			if (ownrun.Folder{Dir: f.Dir, File: file, Alias: alias}).IsMarked() {
				return true
			}
		}
	}
	return false
}

// confirmPrograms prints the programs that repeating the run in dir will execute. If the user did not make the folder, it
// returns an error unless the user consents.
func (a *app) confirmPrograms(ctx context.Context, dir string, saved *labs.Run, lab labs.Lab,
	hostAccess, quiet bool) error {
	permitted := a.trustsFolder || isOwn(ownrun.Run(dir))
	if permitted && quiet || a.agreed {
		return nil
	}
	programs, err := savedPrograms(ctx, dir, saved, lab, hostAccess)
	if err != nil || len(programs) == 0 {
		return err
	}
	a.listPrograms(programs)
	if permitted {
		return nil
	}
	return a.requireConsent(ctx, dir)
}

// confirmGoTest is like confirmPrograms for a failure that lab go test has stored. It prints nothing if no consent is
// needed.
func (a *app) confirmGoTest(ctx context.Context, dir string, words []string) error {
	if a.trustsFolder || a.agreed || isOwn(ownrun.Folder{Dir: dir, File: gotest.ResultsFile}) {
		return nil
	}
	a.listPrograms([]string{"Go tests: " + shellWords(words)})
	return a.requireConsent(ctx, dir)
}

func (a *app) listPrograms(programs []string) {
	fmt.Fprintln(a.err, "lab: this run executes:")
	here, _ := os.Getwd()
	p := terminal.NewPrinter(a.err, a.screen)
	for _, line := range programs {
		if here != "" { // paths below the working directory are shown as relative paths
			line = strings.ReplaceAll(line, " "+here+string(os.PathSeparator), " ."+string(os.PathSeparator))
		}
		p.Prefixed("  ", escape.Line(line))
	}
}

// requireConsent returns an error unless a user at the terminal agrees to execute the programs that were just listed.
func (a *app) requireConsent(ctx context.Context, dir string) error {
	if a.keyboard == nil {
		return usage.Errorf("nothing was executed, because you did not make the run folder %s, or have moved it\n"+
			"give --%s to execute its programs", dir, trustFlag)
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
	if lab.System.Server != nil { // a setting may name a command that the server executes
		programs = append(programs, strings.TrimSpace("nodes: "+lab.System.Name+" "+strings.Join(saved.Options.Settings.Words(), " ")))
	}
	for _, fault := range saved.Schedule {
		build := cmp.Or(fault.Bin, fault.Image)
		if line := "upgrade to: " + build; build != "" && !slices.Contains(programs, line) {
			programs = append(programs, line)
		}
	}
	return programs, nil
}
