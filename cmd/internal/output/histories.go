package output

import (
	"io"

	"faultlab/checker/history"
	"faultlab/cmd/internal/junit"
	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
)

// A History is the result for one history file.
type History struct {
	File, Reason string
	Verdict      history.Verdict
	Text, JSON   string // the result in these formats; empty if the file could not be read
}

// in returns the result in a format that prints each result separately, and "" for the other formats.
func (h History) in(f format) string {
	return map[string]string{textFormat.name: h.Text, jsonFormat.name: h.JSON}[f.name]
}

// PrintHistory prints one result at once, if standard output has text or JSON. [Writer.PrintHistories] must follow.
func (o *Writer) PrintHistory(h History) error {
	for _, s := range o.sinks {
		if s.file != nil {
			continue
		}
		if _, err := io.WriteString(o.stdout, h.in(s.format)); err != nil {
			return usage.Errorf("cannot write to standard output: %w", usage.Cause(err))
		}
	}
	return nil
}

// PrintHistories completes every output with the results of all files. The summary is the last line of text, or "".
func (o *Writer) PrintHistories(model string, all []History, summary string) error {
	next := 0
	return o.each(func(f format, w io.Writer, _ terminal.Screen) error {
		toFile := o.sinks[next].file != nil
		next++
		p := newPrinter(w, terminal.Screen{})
		switch f.name {
		case junitFormat.name:
			s := &junit.Suite{Name: model}
			for _, h := range all {
				s.Add(model, h.File, h.Verdict, h.Reason, "")
			}
			return s.Write(w)
		case githubFormat.name:
			for _, h := range all {
				p.annotate(h.Verdict, model+": "+h.File, h.Reason)
			}
		case markdownFormat.name:
			page, worst := &markdownPage{p}, history.Pass
			for _, h := range all {
				worst = max(worst, h.Verdict)
			}
			page.head(worst, model)
			for _, h := range all {
				page.item(h.Verdict, h.File, h.Reason)
			}
		default:
			text := ""
			for i := 0; toFile && i < len(all); i++ {
				text += all[i].in(f)
			}
			if summary != "" && f.name == textFormat.name {
				text += summary + "\n"
			}
			_, err := io.WriteString(w, text)
			return err
		}
		return p.Err
	})
}
