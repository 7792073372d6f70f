package output

// maxSensitivityLines bounds the row of the summary. -details has the sentence of every check.
const maxSensitivityLines = 4

// sensitivityText returns as many whole sentences as fit the row, and at least the first.
func sensitivityText(sentences []string) string {
	var lines []string
	shown := maxSensitivityLines
	for _, sentence := range sentences {
		lines = append(lines, wrap(sentence)...)
		if len(lines) <= maxSensitivityLines {
			shown = len(lines)
		}
	}
	return limitLines(lines, shown)
}
