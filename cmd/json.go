package cmd

import (
	"io"

	"faultlab/labs"
)

// jsonFormat prints only the JSON object of results.json or summary.json.
var jsonFormat = format{
	name: "json", about: "one JSON object with the verdict, each guarantee and check with its reason, and statistics, as in results.json", alone: true,
	run:      func(w io.Writer, _ screen, r shown) error { return writeJSON(w, r.run.Results()) },
	set:      func(w io.Writer, _ screen, r shownSet) error { return writeJSON(w, r.set) },
	regress:  func(w io.Writer, _ screen, r shownRegressions) error { return writeJSON(w, r) },
	campaign: func(w io.Writer, _ screen, r shownCampaign) error { return writeJSON(w, r.Campaign) },
}

func writeJSON(w io.Writer, v any) error {
	text, err := labs.JSON(v)
	if err == nil {
		_, err = w.Write(text)
	}
	return err
}
