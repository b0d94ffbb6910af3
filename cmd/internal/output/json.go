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
}

func writeJSON(w io.Writer, v any) error {
	text, err := labs.JSON(v)
	if err == nil {
		_, err = w.Write(text)
	}
	return err
}
