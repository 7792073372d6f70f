package output

import (
	"slices"

	"simulacrum/checker"
	"simulacrum/simtest/run"
)

// maxSensitivityLines bounds the row of the summary. -details has the sentence of every check.
const maxSensitivityLines = 4

// sensitivityText describes what the checks could not have found, and what the one that judged the most
// writes would have noticed.
func sensitivityText(verdicts []run.Verdict) string {
	var sentences, lines []string
	var widest *checker.Sensitivity
	var check string
	for _, v := range verdicts {
		switch s := v.Sensitivity; {
		case s.String() == "" || slices.Contains(sentences, s.String()):
		case s.Untested != "":
			sentences = append(sentences, s.String())
		case widest == nil || s.Writes > widest.Writes:
			widest, check = s, v.Check
		}
	}
	if widest != nil { // its count covers only the keys of that check
		sentences = append(sentences, check+": "+widest.String())
	}
	for _, sentence := range sentences {
		lines = append(lines, wrap(sentence)...)
	}
	return limitLines(lines, maxSensitivityLines)
}
