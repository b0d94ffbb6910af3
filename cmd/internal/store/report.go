package store

import (
	"io"
	"os"
	"path/filepath"
	"slices"

	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/labs/tools/report"
)

// WriteReport replaces the report of a run that was just saved in dir. Use it if the command that reproduces the run
// names that folder, which is not known before [Store.Save] returns.
func (s Store) WriteReport(dir string, run *labs.Run, command string) error {
	_, err := writeReport(dir, run, reportOptions(run, s.Build, command))
	return err
}

// RegenerateReport replaces the pictures and the report of a run that was loaded from dir, and returns the path of the
// report. The report links to the folder's explanation, if there is one. The parameter build identifies the build that
// produced the run, and command is the command line that reproduces the run.
func RegenerateReport(dir string, run *labs.Run, build, command string) (string, error) {
	if err := run.Draw(dir); err != nil {
		return "", usage.Errorf("cannot write the pictures of %s: %w", dir, usage.Cause(err))
	}
	o := reportOptions(run, build, command)
	o.Explanation = report.ExplanationIn(dir)
	if _, err := os.Stat(filepath.Join(dir, labs.MergedLogFile)); err != nil { // earlier versions did not save it
		o.Files = slices.DeleteFunc(o.Files, func(name string) bool { return name == labs.MergedLogFile })
	}
	return writeReport(dir, run, o)
}

func writeReport(dir string, run *labs.Run, o report.Options) (string, error) {
	path, err := labs.Report(dir, reportWriter(run, o))
	if err != nil {
		return "", usage.Errorf("cannot write the report of %s: %w", dir, usage.Cause(err))
	}
	return path, nil
}

func reportOptions(run *labs.Run, build, command string) report.Options {
	return report.Options{Command: command, Build: build, Files: slices.Concat(labs.Files(), run.OptionalFiles())}
}

// reportWriter returns the function that writes report.html. The run's pictures are listed only when it is called.
func reportWriter(run *labs.Run, o report.Options) func(io.Writer) error {
	return func(w io.Writer) error {
		o.Pictures = run.Pictures()
		return report.Write(w, run, o)
	}
}
