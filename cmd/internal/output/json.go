package output

import (
	"io"

	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
)

// jsonFormat prints only the JSON object of results.json or summary.json.
var jsonFormat = format{
	name: "json", about: "one JSON object with the verdict, each guarantee and check with its reason, " +
		"and statistics, as in results.json", exclusive: true,
	run:      func(w io.Writer, _ terminal.Screen, r Run) error { return writeJSON(w, r.Run.Results()) },
	set:      func(w io.Writer, _ terminal.Screen, r Set) error { return writeJSON(w, r.Set) },
	regress:  func(w io.Writer, _ terminal.Screen, r regressionResults) error { return writeJSON(w, r) },
	campaign: func(w io.Writer, _ terminal.Screen, r campaignResult) error { return writeJSON(w, r.Campaign) },
	goTests:  func(w io.Writer, _ terminal.Screen, r GoTests) error { return writeJSON(w, r.Results) },
}

// jobFormat tells lab serve where a command that it started has saved its results. The manual does not list it.
var jobFormat = format{
	name: "job", exclusive: true,
	run:      func(w io.Writer, _ terminal.Screen, r Run) error { return writeJob(w, r.Folder, false) },
	set:      func(w io.Writer, _ terminal.Screen, r Set) error { return writeJob(w, r.Folder, true) },
	regress:  func(w io.Writer, _ terminal.Screen, _ regressionResults) error { return writeJob(w, "", false) },
	campaign: func(w io.Writer, _ terminal.Screen, r campaignResult) error { return writeJob(w, r.folder, true) },
}

func writeJob(w io.Writer, folder string, many bool) error {
	return writeJSON(w, map[string]any{"folder": folder, "many": many})
}

func writeJSON(w io.Writer, v any) error {
	text, err := labs.JSON(v)
	if err == nil {
		_, err = w.Write(text)
	}
	return err
}
