package report

// Script is a file that reproduces a violation without the run that found it.
type Script struct {
	File    string `json:"file"`
	Command string `json:"command"` // runs the file, and fails as long as the bug exists
	Text    string `json:"text"`
	// Rules are the optimizer rules whose removal changes the result.
	Rules []string `json:"rules,omitempty"`
}
