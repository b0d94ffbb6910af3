package spelling

import (
	"fmt"
	"strings"
)

// OnlyTypes returns the clause that ends the description of a fault on these types of message, or "" if there are none.
func OnlyTypes(types []string) string {
	const most = 8
	if len(types) == 0 {
		return ""
	}
	clause := "; only messages of type " + strings.Join(types[:min(len(types), most)], ", ")
	if len(types) > most {
		clause += fmt.Sprintf(" and %d more", len(types)-most)
	}
	return clause
}

// ServiceSample precedes a sample of message types that selects replies of services, as in "services.25%/7".
const ServiceSample = "services."

// SampleSeparator stands between the percentage and the number of a sample of message types, as in "25%/7".
const SampleSeparator = "%/"
