package project

import "faultlab/labs"

// WorkGuarantees returns F1 for a lab that is not a stage, and F2 if the lab has a topic. Both apply under these faults.
func WorkGuarantees(work, topic []Feature, under []string) []labs.Guarantee {
	all := []labs.Guarantee{featureGuarantee("F1", "does-the-work", work)}
	if len(topic) > 0 {
		all = append(all, featureGuarantee("F2", "shows-the-topic", topic))
	}
	for i := range all {
		all[i].Under = under
	}
	return all
}
